package store

import (
	"context"
	"database/sql"
	"errors"
	"time"
)

// This file keeps a restore from opening anything. The streams that were public in the backup stay private until an archive has
// given back the withdrawals made since then, or until somebody makes them public.

// Rows of the table revisions, with the time of the backup in Unix milliseconds.
const (
	justRestored = "just restored" // the public streams have yet to be held
	awaiting     = "awaiting"      // they are held, or have been
)

// noteBackupTime has the next migration hold the public streams. The backup's schema may not know how.
func noteBackupTime(ctx context.Context, tx *sql.Tx, backup time.Time) error {
	_, err := tx.ExecContext(ctx, `INSERT INTO revisions (name, value) VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET value = excluded.value`,
		justRestored, toMs(backup))
	return err
}

// holdPublicStreams makes those of a store that has just been restored private, as from the time of its backup.
func (s *database) holdPublicStreams(ctx context.Context, now time.Time) error {
	var backup int64
	err := s.read.QueryRowContext(ctx, `SELECT value FROM revisions WHERE name = $1`, justRestored).Scan(&backup)
	if errors.Is(err, sql.ErrNoRows) {
		return nil
	} else if err != nil {
		return explain("read when the store was restored", err)
	}
	return s.change(ctx, "hold public streams", func(tx *sql.Tx) error {
		first, err := affected(tx.ExecContext(ctx, `DELETE FROM revisions WHERE name = $1`, justRestored))
		if err != nil || first == 0 { // another instance was faster
			return err
		}
		// If streams of the backup were waiting themselves, the earlier time stands.
		_, err = tx.ExecContext(ctx, `DELETE FROM revisions WHERE name = $1 AND NOT EXISTS (SELECT 1 FROM streams WHERE unconfirmed <> 0)`, awaiting)
		if err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `INSERT INTO revisions (name, value) VALUES ($1, $2) ON CONFLICT (name) DO NOTHING`, awaiting, backup); err != nil {
			return err
		}
		held, err := affected(tx.ExecContext(ctx, `UPDATE streams SET public = 0, unconfirmed = 1, private_ms = $1 WHERE public <> 0`, backup))
		if err != nil || held == 0 {
			return err
		}
		return reviseStreams(ctx, tx, now)
	})
}

func reviseStreams(ctx context.Context, tx *sql.Tx, now time.Time) error {
	if err := reviseAccess(ctx, tx, now); err != nil {
		return err
	}
	return bump(ctx, tx, routesRevision, now)
}

// backupTime returns that of the backup which the store was restored from; zero = it was not.
func backupTime(ctx context.Context, q querier) (time.Time, error) {
	var at sql.Null[int64]
	err := q.QueryRowContext(ctx, `SELECT MAX(value) FROM revisions WHERE name = $1`, awaiting).Scan(&at)
	return timeOrZero(at), err
}

// unconfirmedSince returns the time of the backup in Unix milliseconds, if streams are waiting for confirmation.
func unconfirmedSince(ctx context.Context, q querier) (backup int64, waiting bool, err error) {
	err = q.QueryRowContext(ctx, `SELECT value FROM revisions WHERE name = $1 AND EXISTS (SELECT 1 FROM streams WHERE unconfirmed <> 0)`, awaiting).Scan(&backup)
	if errors.Is(err, sql.ErrNoRows) {
		return 0, false, nil
	}
	return backup, err == nil, err
}
