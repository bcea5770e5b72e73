package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/storelock"
	"github.com/moqmesh/moqmesh/internal/fsutil"
)

const movingSuffix, movedSuffix = ".moving", ".moved"

func fileExists(file string) bool {
	_, err := os.Stat(file)
	return !errors.Is(err, fs.ErrNotExist)
}

// Import moves the data of an SQLite file into this empty PostgreSQL store, so that a crash at any moment loses no change. It does
// nothing if there is no such file, or file is "".
//
// Exactly one of the two is the store at any time: the file for as long as it has its name, and then the database. The steps are
// to lock the file, to create FILE.moving, to copy in one transaction, and to rename the file to FILE.moved. FILE.moving says that
// the file has not changed since the database was empty, so data in the database is a finished copy.
func (s *Store) Import(ctx context.Context, file string) error {
	switch {
	case file != "" && !s.postgres:
		return errors.New("store_import: needs a PostgreSQL store")
	case !fileExists(file):
		return nil
	}
	if err := move(ctx, file, s); err != nil {
		return fmt.Errorf("move %s to PostgreSQL: %w", file, err)
	}
	return nil
}

func move(ctx context.Context, file string, to *Store) error {
	lock, err := storelock.Take(ctx, file)
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }() // it only has our process id
	if err := copyOnce(ctx, file, to); err != nil {
		return err
	}
	if err := os.Rename(file, file+movedSuffix); err != nil {
		return err
	}
	return CancelMove(file)
}

func copyOnce(ctx context.Context, file string, to *Store) (err error) {
	from, err := Open(file)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, from.Close()) }()
	if err := from.Migrate(ctx); err != nil {
		return err
	}
	identity, err := from.Identity(ctx)
	if err != nil {
		return err
	}
	if err := from.checkpoint(ctx); err != nil {
		return err
	}
	if err := to.checkEmpty(ctx); errors.Is(err, ErrNotEmpty) {
		return checkCopied(ctx, file, identity, to)
	} else if err != nil {
		return err
	}
	if err := fsutil.WriteFile(file+movingSuffix, nil, fsutil.Options{Mode: 0o600}); err != nil {
		return err
	}
	return to.copyFrom(ctx, time.Now(), from)
}

// checkCopied refuses a store with data, unless that is the copy of an interrupted move.
func checkCopied(ctx context.Context, file, identity string, to *Store) error {
	if fileExists(file + movingSuffix) {
		if found, err := to.Identity(ctx); err != nil || found == identity {
			return err
		}
	}
	return errors.New("the PostgreSQL database is not empty: name an empty one; or, to use its data in place of the file's, move the file away")
}

// CancelMove ends an interrupted move, so that the file may change again. The caller has its lock.
func CancelMove(file string) error {
	if !fileExists(file + movingSuffix) {
		return nil
	}
	return errors.Join(os.Remove(file+movingSuffix), fsutil.SyncDir(filepath.Dir(file), fsutil.Options{}))
}

// RefuseMoved keeps an API with outdated settings from creating an empty store in place of one that was moved.
func RefuseMoved(at string) error {
	if !IsPostgres(at) && !fileExists(at) && fileExists(at+movedSuffix) {
		return fmt.Errorf("the store %s was moved to PostgreSQL: name that; or, to give up all changes since, rename %s back", at, at+movedSuffix)
	}
	return nil
}
