package store

import (
	"context"
	"database/sql"
	"errors"
	"math/rand/v2"
	"strconv"
	"time"
)

// Note returns a text that an instance saved for others and for later processes; ErrNotFound = none. Backups do not
// contain notes.
func (s journalTables) Note(ctx context.Context, name string) (value string, err error) {
	err = s.read.QueryRowContext(ctx, `SELECT value FROM notes WHERE name = $1`, name).Scan(&value)
	return value, explain("read note "+name, err)
}

const setNote = `INSERT INTO notes (name, value, at_ms) VALUES ($1, $2, $3)
	ON CONFLICT (name) DO UPDATE SET value = excluded.value, at_ms = excluded.at_ms`

// SetNote saves a note and replaces an earlier one.
func (s journalTables) SetNote(ctx context.Context, now time.Time, name, value string) error {
	_, err := s.write.ExecContext(ctx, setNote, name, value, toMs(now))
	return explain("write note "+name, err)
}

// Identity returns a random id of the store, by which agents know whose revisions they get. It is created by the first
// call and survives backup and restore.
func (s journalTables) Identity(ctx context.Context) (string, error) {
	var id int64
	read := func(q querier) error {
		return q.QueryRowContext(ctx, `SELECT value FROM revisions WHERE name = 'store'`).Scan(&id)
	}
	err := read(s.read)
	if errors.Is(err, sql.ErrNoRows) {
		err = s.change(ctx, "name store", func(tx *sql.Tx) error {
			_, err := tx.ExecContext(ctx, `INSERT INTO revisions (name, value) VALUES ('store', $1) ON CONFLICT (name) DO NOTHING`, rand.Int64())
			if err != nil {
				return err
			}
			return read(tx)
		})
	}
	return strconv.FormatInt(id, 36), explain("read name of store", err)
}

// Restored returns when the store was last restored from a backup, in whole seconds; zero = never. What happened
// between backup and restore is missing.
func (s journalTables) Restored(ctx context.Context) (time.Time, error) {
	var at int64
	err := s.read.QueryRowContext(ctx, `SELECT value FROM revisions WHERE name = 'restored'`).Scan(&at)
	if errors.Is(err, sql.ErrNoRows) {
		return time.Time{}, nil
	}
	if err != nil {
		return time.Time{}, explain("read when the store was restored", err)
	}
	return time.Unix(at, 0).UTC(), nil
}

func noteRestore(ctx context.Context, tx *sql.Tx, now time.Time) error {
	_, err := tx.ExecContext(ctx, `INSERT INTO revisions (name, value) VALUES ('restored', $1)
		ON CONFLICT (name) DO UPDATE SET value = excluded.value`, now.Unix())
	return err
}

// ChangeNote replaces a note with what edit makes of it, "" = there was none, and returns that. Changes by several
// instances follow one another.
func (s journalTables) ChangeNote(ctx context.Context, now time.Time, name string, edit func(string) (string, error)) (value string, err error) {
	err = s.change(ctx, "change note "+name, func(tx *sql.Tx) error {
		// This locks the row, also against others that find none.
		err := tx.QueryRowContext(ctx, `INSERT INTO notes (name, value, at_ms) VALUES ($1, '', $2)
			ON CONFLICT (name) DO UPDATE SET at_ms = excluded.at_ms RETURNING value`, name, toMs(now)).Scan(&value)
		if err != nil {
			return err
		}
		if value, err = edit(value); err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, `UPDATE notes SET value = $1 WHERE name = $2`, value, name)
		return err
	})
	return value, err
}
