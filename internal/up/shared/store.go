// Package shared is what the servers of "moqmesh up" keep in their common PostgreSQL database, besides the API's store:
// the list of servers, their keys, tickets for further servers, and certificates.
//
// All of it is in one table of named entries, and the database decides every race. Each server keeps a copy of what it
// needs in its state folder, so it starts while the database is down. docs/reference/up.md has the format.
package shared

import (
	"context"
	"database/sql"
	"errors"
	"io/fs"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/pgurl"
)

const (
	// callTimeout bounds each statement. The driver closes a connection whose context ends, so a dead one is not used again.
	callTimeout    = 5 * time.Second
	maxConnections = 4
	// maxConnectionAge bounds how long reads can stay with a server that is no longer the primary.
	maxConnectionAge = time.Minute
)

const createTable = `CREATE TABLE IF NOT EXISTS moqmesh_up (
	name text PRIMARY KEY, content bytea NOT NULL, changed timestamptz NOT NULL DEFAULT now())`

// undefinedTable is the SQLSTATE of a statement that names a missing table.
const undefinedTable = "42P01"

// readOnly is the SQLSTATE of a change that has reached a standby.
const readOnly = "25006"

// Store is the table of entries. It is safe for concurrent use.
type Store struct{ db *sql.DB }

// Open prepares the connections to a postgres:// URL, and makes none yet. Its error does not contain the URL.
func Open(url string) (*Store, error) {
	cfg, err := pgurl.Parse(url)
	if err != nil {
		return nil, err
	}
	keepsConnection := cfg.OnPgError
	cfg.OnPgError = func(conn *pgconn.PgConn, err *pgconn.PgError) bool { // after a failover, only a new one leads to the primary
		return err.Code != readOnly && keepsConnection(conn, err)
	}
	db := stdlib.OpenDB(*cfg)
	db.SetConnMaxLifetime(maxConnectionAge)
	db.SetMaxOpenConns(maxConnections)
	return &Store{db}, nil
}

// InDatabase reports whether an error is the failure of a statement, which may name the database and its user.
func InDatabase(err error) bool {
	_, failed := errors.AsType[callError](err)
	return failed
}

// Unreachable reports whether an error means that the database did not answer, or took no connection.
func Unreachable(err error) bool {
	_, connecting := errors.AsType[*pgconn.ConnectError](err)
	_, refused := errors.AsType[*pgconn.PgError](err)
	return InDatabase(err) && (connecting || !refused)
}

// callError is the failure of a statement.
type callError struct{ error }

func (e callError) Error() string { return "PostgreSQL: " + e.error.Error() }

func (e callError) Unwrap() error { return e.error }

// Close closes the connections.
func (s *Store) Close() error { return s.db.Close() }

// call runs a statement, and creates the table if that is what it lacks.
func (s *Store) call(ctx context.Context, statement func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	err := statement(ctx)
	if failure, ok := errors.AsType[*pgconn.PgError](err); ok && failure.Code == undefinedTable {
		_, creating := s.db.ExecContext(ctx, createTable) // it can fail because another server was quicker
		err = statement(ctx)
		if err != nil && creating != nil {
			err = creating
		}
	}
	if err != nil {
		return callError{pgurl.Explain(err)}
	}
	return nil
}

// exec runs a statement, and reports whether it has changed a row.
func (s *Store) exec(ctx context.Context, query string, args ...any) (changed bool, err error) {
	err = s.call(ctx, func(ctx context.Context) error {
		result, err := s.db.ExecContext(ctx, query, args...)
		if err != nil {
			return err
		}
		rows, err := result.RowsAffected()
		changed = rows > 0
		return err
	})
	return changed, err
}

// list returns the entries whose names begin with one of the prefixes, as they were at one moment.
func (s *Store) list(ctx context.Context, prefixes ...string) (map[string]string, error) {
	entries := make(map[string]string)
	return entries, s.call(ctx, func(ctx context.Context) error {
		rows, err := s.db.QueryContext(ctx, `SELECT name, content FROM moqmesh_up
			WHERE EXISTS (SELECT FROM unnest($1::text[]) AS prefix WHERE starts_with(name, prefix))`, prefixes)
		if err != nil {
			return err
		}
		defer func() { _ = rows.Close() }() // Err reports the same
		for rows.Next() {
			var name, content string
			if err := rows.Scan(&name, &content); err != nil {
				return err
			}
			entries[name] = content
		}
		return rows.Err()
	})
}

// Get returns an entry. Without one the error is [fs.ErrNotExist].
func (s *Store) Get(ctx context.Context, name string) (content []byte, err error) {
	err = s.call(ctx, func(ctx context.Context) error {
		return s.db.QueryRowContext(ctx, `SELECT content FROM moqmesh_up WHERE name = $1`, name).Scan(&content)
	})
	if errors.Is(err, sql.ErrNoRows) {
		return nil, fs.ErrNotExist
	}
	return content, err
}

// Put creates or replaces an entry.
func (s *Store) Put(ctx context.Context, name string, content []byte) error {
	_, err := s.exec(ctx, `INSERT INTO moqmesh_up (name, content) VALUES ($1, $2)
		ON CONFLICT (name) DO UPDATE SET content = excluded.content, changed = now()`, name, content)
	return err
}

// errRace means that another server has changed an entry since it was read.
var errRace = errors.New("another server has changed the same entry at the same moment: try again")

// swap replaces an entry if it still has its old content, or creates it if that is "". Otherwise the error is errRace.
func (s *Store) swap(ctx context.Context, name, old, content string) error {
	changed, err := s.exec(ctx, `INSERT INTO moqmesh_up (name, content) VALUES ($1, $2)
		ON CONFLICT (name) DO UPDATE SET content = excluded.content, changed = now() WHERE moqmesh_up.content = $3`,
		name, []byte(content), []byte(old))
	if err == nil && !changed {
		return errRace
	}
	return err
}

// Delete removes an entry, if there is one.
func (s *Store) Delete(ctx context.Context, name string) error {
	_, err := s.exec(ctx, `DELETE FROM moqmesh_up WHERE name = $1`, name)
	return err
}

// TryLock takes a lock for a holder, or returns [fsutil.ErrLocked] if another one has it. A lock ends by itself after
// its life, by the database's clock, so a holder that is lost does not keep it. Its own holder can take it again at once.
func (s *Store) TryLock(ctx context.Context, name, holder string, life time.Duration) (unlock func(), err error) {
	taken, err := s.exec(ctx, `INSERT INTO moqmesh_up (name, content) VALUES ($1, $2)
		ON CONFLICT (name) DO UPDATE SET content = excluded.content, changed = now()
		WHERE moqmesh_up.content = excluded.content OR moqmesh_up.changed < now() - make_interval(secs => $3)`,
		name, []byte(holder), life.Seconds())
	if err != nil {
		return nil, err
	}
	if !taken {
		return nil, fsutil.ErrLocked
	}
	return func() {
		// If this fails, the lock ends with its life.
		_, _ = s.exec(context.WithoutCancel(ctx), `DELETE FROM moqmesh_up WHERE name = $1 AND content = $2`, name, []byte(holder))
	}, nil
}
