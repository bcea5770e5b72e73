package store

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/pressly/goose/v3"
	"github.com/pressly/goose/v3/lock"
	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"
)

//go:embed migrations/*.sql
var migrations embed.FS

// NewerError means that a newer version has migrated the store.
type NewerError struct{ Found, Known int64 }

func (e *NewerError) Error() string {
	return fmt.Sprintf("store has schema %d and this program knows %d: use a newer program", e.Found, e.Known)
}

// Migrate updates the schema. Several instances may call it at once, and older versions may keep running. Each step is
// atomic, and an interrupted one is repeated. A newer schema is a [*NewerError].
func (s *database) Migrate(ctx context.Context) error {
	p, err := s.provider()
	if err != nil {
		return err
	}
	for before := int64(-1); ; {
		found, err := s.check(ctx, p)
		if err != nil {
			return err
		}
		err = whileLocked(ctx, func() error { _, err := p.Up(ctx); return err })
		if err == nil {
			return s.holdPublicStreams(ctx, time.Now())
		}
		// PostgreSQL serializes them with a lock. With an SQLite file, one program makes a step and the others continue
		// from there.
		if s.postgres || found == before {
			return explain("migrate store", err)
		}
		before = found
	}
}

// Schema returns the version of the schema; 0 = the store is empty.
func (s *database) Schema(ctx context.Context) (int64, error) {
	p, err := s.provider()
	if err != nil {
		return 0, err
	}
	return s.check(ctx, p)
}

func (s *database) check(ctx context.Context, p *goose.Provider) (int64, error) {
	found, _, err := s.versions(ctx, p)
	return found, err
}

// versions returns the version of the store's schema and the newest known one.
func (s *database) versions(ctx context.Context, p *goose.Provider) (found, known int64, err error) {
	if err := s.checkDirect(ctx); err != nil {
		return 0, 0, explain("read schema of store", err)
	}
	err = whileLocked(ctx, func() (err error) { found, known, err = p.GetVersions(ctx); return err })
	switch {
	case err != nil:
		return 0, 0, explain("read schema of store", err)
	case found > known:
		return found, known, &NewerError{found, known}
	}
	return found, known, nil
}

// whileLocked retries do while another program initializes an SQLite file. Switching a file to WAL fails at once if it
// is locked, whatever the busy timeout is.
func whileLocked(ctx context.Context, do func() error) error {
	for end := time.Now().Add(lockWait); ; {
		err := do()
		var locked *sqlite.Error
		if !errors.As(err, &locked) || locked.Code()&0xff != sqlite3.SQLITE_BUSY || time.Now().After(end) {
			return err
		}
		select {
		case <-time.After(lockedPause):
		case <-ctx.Done():
			return err
		}
	}
}

// lockedPause is the time between two attempts.
const lockedPause = 10 * time.Millisecond

func (s *database) provider() (*goose.Provider, error) {
	files, err := fs.Sub(migrations, "migrations")
	if err != nil {
		return nil, err
	}
	dialect, others := goose.DialectSQLite3, "*_postgres.sql"
	if s.postgres {
		dialect, others = goose.DialectPostgres, "*_sqlite.sql"
	}
	exclude, err := fs.Glob(files, others)
	if err != nil {
		return nil, err
	}
	options := []goose.ProviderOption{goose.WithDisableGlobalRegistry(true), goose.WithExcludeNames(exclude)}
	if s.postgres {
		locker, err := lock.NewPostgresSessionLocker(lock.WithLockTimeout(1, 60), lock.WithUnlockTimeout(1, 5))
		if err != nil {
			return nil, err
		}
		options = append(options, goose.WithSessionLocker(locker))
	}
	p, err := goose.NewProvider(dialect, s.write, files, options...)
	if err != nil {
		return nil, fmt.Errorf("migrate store: %w", err)
	}
	return p, nil
}
