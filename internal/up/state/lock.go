package state

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/internal/fsutil"
)

const (
	ownerLock = "run/up.lock"
	partsLock = "run/parts.lock"
	// ownerTimeout outlasts the lock that Running takes for a moment.
	ownerTimeout = 500 * time.Millisecond
	// partsTimeout is how long the parts of a killed process may take to stop.
	partsTimeout = time.Minute
)

// Lock is the exclusive use of a folder.
type Lock struct {
	// Parts is a locked file for child processes to inherit. The lock lasts until the last of them has exited
	// (flock(2)), so the next owner does not start while they still hold ports and files.
	Parts *os.File
	// Owner is the locked file that says that the service is running.
	Owner *os.File
}

// Lock creates the folder and locks it. It calls waiting if parts of an earlier owner are still running.
func (f Folder) Lock(ctx context.Context, waiting func()) (l Lock, err error) {
	running := fmt.Errorf("it is already running with the folder %s. For its addresses, run: %s", f, f.ShowCommand())
	if err := checkOwner(string(f)); err != nil && f.Running() {
		return l, running
	} else if err != nil {
		return l, err
	}
	if err := f.MakeSubfolders(); err != nil {
		return l, err
	}
	l.Owner, err = f.lock(ctx, ownerLock, ownerTimeout, func() {})
	if errors.Is(err, fsutil.ErrLocked) {
		return l, running
	} else if err != nil {
		return l, err
	}
	if l.Parts, err = f.lock(ctx, partsLock, partsTimeout, waiting); err != nil {
		l.Release()
		return l, fmt.Errorf("wait for the processes in %s to stop: %w", f.Path("run/*.pid"), err)
	}
	return l, nil
}

func (f Folder) lock(ctx context.Context, name string, timeout time.Duration, waiting func()) (*os.File, error) {
	file, err := os.OpenFile(f.Path(name), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err = fsutil.TryLock(file, fsutil.Exclusive); errors.Is(err, fsutil.ErrLocked) {
		waiting()
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		err = fsutil.Lock(ctx, file, fsutil.Exclusive)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// Release unlocks the folder.
func (l Lock) Release() { _, _ = l.Parts.Close(), l.Owner.Close() } // nothing was written

// Running reports whether a process has locked the folder.
func (f Folder) Running() bool {
	file, err := os.Open(f.Path(ownerLock))
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()
	return errors.Is(fsutil.TryLock(file, fsutil.Shared), fsutil.ErrLocked)
}
