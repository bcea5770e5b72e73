package store

import (
	"context"
	"database/sql"
	"errors"
	"time"
)

// This file keeps a restore from opening anything. Any key or token of the backup may have been withdrawn since, and any public stream
// made private. So a restored store is unconfirmed, and its streams are private, until an archive has given back the withdrawals
// (reapply.go) or an operator has repeated them.

// Rows of the table revisions, with the time of the backup in Unix milliseconds.
const (
	justRestored = "just restored" // the public streams have yet to be held
	awaiting     = "awaiting"      // they are held, or have been
	unconfirmed  = "unconfirmed"   // keys and tokens do not count
)

// isUnconfirmed is the SQL condition that the store is unconfirmed.
const isUnconfirmed = `EXISTS (SELECT 1 FROM revisions WHERE name IN ('` + justRestored + `', '` + unconfirmed + `'))`

// isWaiting is the SQL condition that the store or one of its streams is unconfirmed.
const isWaiting = `(` + isUnconfirmed + ` OR EXISTS (SELECT 1 FROM streams WHERE unconfirmed <> 0))`

// ErrUnconfirmed refuses a key or token that a restored store knows, but that may have been withdrawn after the backup.
var ErrUnconfirmed = errors.New("the store was restored from a backup, and no key or token counts until an archive has said which were withdrawn since, " +
	"or an operator has run 'moqmesh fleet confirm'")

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
		// If something in the backup was waiting itself, the earlier time stands.
		if _, err := tx.ExecContext(ctx, `DELETE FROM revisions WHERE name = $1 AND NOT `+isWaiting, awaiting); err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, `INSERT INTO revisions (name, value) VALUES ($1, $3), ($2, $3) ON CONFLICT (name) DO NOTHING`, awaiting, unconfirmed, backup)
		if err != nil {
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

// unconfirmedSince returns the time of the backup in Unix milliseconds, if anything is waiting for confirmation.
func unconfirmedSince(ctx context.Context, q querier) (backup int64, waiting bool, err error) {
	err = q.QueryRowContext(ctx, `SELECT value FROM revisions WHERE name = $1 AND `+isWaiting, awaiting).Scan(&backup)
	if errors.Is(err, sql.ErrNoRows) {
		return 0, false, nil
	}
	return backup, err == nil, err
}

// confirmByArchive confirms the store, now that it has all withdrawals up to a time after its backup, and makes the held streams
// public again. Where some of those withdrawals are forgotten, an operator has to confirm: an account's streams, or all for the fleet's own.
func (s *Store) confirmByArchive(ctx context.Context, now time.Time, backup int64) error {
	return s.change(ctx, "confirm restore", func(tx *sql.Tx) error {
		const inDoubt = `(SELECT scope FROM withdrawals WHERE kind = $1 AND at_ms > $2)`
		var fleetInDoubt bool
		if err := tx.QueryRowContext(ctx, `SELECT '' IN `+inDoubt, forgotten, backup).Scan(&fleetInDoubt); err != nil || fleetInDoubt {
			return err
		}
		released, err := affected(tx.ExecContext(ctx, `UPDATE streams SET public = 1, unconfirmed = 0, private_ms = NULL
			WHERE unconfirmed <> 0 AND scope NOT IN `+inDoubt, forgotten, backup))
		if err == nil && released > 0 {
			err = reviseStreams(ctx, tx, now)
		}
		if err != nil {
			return err
		}
		return confirmKeys(ctx, tx, now)
	})
}

// Confirm takes an operator's word that the store has all withdrawals, and returns the streams that it has made public again.
// What those have sent since the backup stays private.
func (s *Store) Confirm(ctx context.Context, now time.Time) (opened []Stream, err error) {
	held, err := list(ctx, s.read, scanStream, `SELECT `+streamColumns+` FROM streams WHERE unconfirmed <> 0 ORDER BY scope, namespace`)
	if err != nil {
		return nil, explain("list streams", err)
	}
	for _, v := range held {
		v, err := s.UpdateStream(ctx, v.Scope, v.ID, func(v *Stream) { v.Public, v.Unconfirmed = v.Public || v.Unconfirmed, false })
		if err != nil && !errors.Is(err, ErrNotFound) {
			return nil, err
		}
		if err == nil && v.Public {
			opened = append(opened, v)
		}
	}
	return opened, s.change(ctx, "confirm restore", func(tx *sql.Tx) error { return confirmKeys(ctx, tx, now) })
}

func confirmKeys(ctx context.Context, tx *sql.Tx, now time.Time) error {
	confirmed, err := affected(tx.ExecContext(ctx, `DELETE FROM revisions WHERE name = $1`, unconfirmed))
	if err != nil || confirmed == 0 {
		return err
	}
	return bump(ctx, tx, scopeRevision, now)
}
