package store

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

// uncopied are the tables that a copy fills by itself, or that only save work.
var uncopied = []string{"goose_db_version", "waiting_blocks", "route_changes"}

// checkEmpty migrates the store, and returns [ErrNotEmpty] if it holds data.
func (s *database) checkEmpty(ctx context.Context) error {
	if err := s.Migrate(ctx); err != nil {
		return err
	}
	schema, err := s.Schema(ctx)
	if err != nil {
		return err
	}
	return empty(ctx, s.read, schema, nil)
}

// copyFrom fills this empty store from an SQLite store that nobody changes, completely or not at all. Both have to be migrated.
// Unlike a restore it takes everything, such as tickets and the state of alerts, and ends no token.
func (s *database) copyFrom(ctx context.Context, now time.Time, from *Store) error {
	schema, err := from.Schema(ctx)
	if err != nil {
		return err
	}
	source, err := from.read.BeginTx(ctx, from.snapshot())
	if err != nil {
		return explain("copy store", err)
	}
	defer func() { _ = source.Rollback() }() // it has only read
	others, err := list(ctx, source, text, `SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%' ORDER BY rowid`)
	if err != nil {
		return explain("copy store", err)
	}
	others = slices.DeleteFunc(others, func(name string) bool { return slices.Contains(tables, name) || slices.Contains(uncopied, name) })
	all := slices.Concat(tables, others)

	return s.refill(ctx, now, schema, nil, func(tx *sql.Tx) error {
		rows, out := io.Pipe()
		var dumping errgroup.Group
		dumping.Go(func() error { return out.CloseWithError(dumpAll(ctx, source, all, out)) })
		in := json.NewDecoder(rows)
		in.UseNumber()
		return errors.Join(s.fill(ctx, tx, all, in), rows.Close(), dumping.Wait())
	})
}

// checkpoint moves the write-ahead log of an SQLite store into its file, which is then complete by itself.
func (s *database) checkpoint(ctx context.Context) error {
	var busy, logged, moved int
	if err := s.write.QueryRowContext(ctx, `PRAGMA wal_checkpoint(TRUNCATE)`).Scan(&busy, &logged, &moved); err != nil {
		return explain("checkpoint store", err)
	}
	if busy != 0 {
		return errors.New("checkpoint store: another program, such as a backup, is still reading it")
	}
	return nil
}
