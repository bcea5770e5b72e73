// Package storelock keeps a second API from serving an SQLite file. Each would hear only some agents, and report the
// other relays as down.
package storelock

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/text"
)

// lockTimeout is how long a start waits for a process that is stopping.
const lockTimeout = 5 * time.Second

// ErrInUse means that another process has the lock.
var ErrInUse = errors.New("another API serves this file")

// Take locks the store in an existing file until the result is closed or the process ends. The lock is on a file beside
// the store, which stays: closing any descriptor of the store itself would release SQLite's own locks.
func Take(ctx context.Context, store string) (*os.File, error) {
	store, err := filepath.EvalSymlinks(store)
	if err != nil {
		return nil, err
	}
	name := store + ".lock"
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o644)
	if errors.Is(err, os.ErrPermission) { // another user's, and good enough to lock
		f, err = os.Open(name)
	}
	if err != nil {
		return nil, err
	}
	if err := await(ctx, f); err != nil {
		f.Close()
		return nil, err
	}
	host, _ := os.Hostname()
	if f.Truncate(0) == nil { // the lock holds without a name, as on a full disk
		_, _ = f.WriteAt(fmt.Appendf(nil, "process %d on %s\n", os.Getpid(), host), 0)
	}
	return f, nil
}

func await(ctx context.Context, f *os.File) error {
	waiting, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	if err := fsutil.Lock(waiting, f, fsutil.Exclusive); !errors.Is(err, fsutil.ErrLocked) || ctx.Err() != nil {
		return err
	}
	holder, _ := io.ReadAll(io.LimitReader(f, 300))
	return fmt.Errorf("%w: %s. Stop it, or let several instances share PostgreSQL", ErrInUse, cmp.Or(text.Printable(text.FirstLine(holder)), "an unknown process"))
}
