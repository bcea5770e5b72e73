package fsutil

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

// LockKind says who else may hold a lock at the same time.
type LockKind int

// The kinds of lock.
const (
	Exclusive LockKind = iota // nobody
	Shared                    // other holders of a shared lock
)

// ErrLocked means that a conflicting lock is held through another descriptor.
var ErrLocked = errors.New("held by another program")

// lockRetry is how often Lock tries. A blocking system call could not be cancelled.
const lockRetry = 10 * time.Millisecond

// Lock repeats [TryLock] until the lock is free. If ctx ends first, the error is both ErrLocked and the cause of ctx.
func Lock(ctx context.Context, f *os.File, kind LockKind) error {
	for {
		if err := TryLock(f, kind); !errors.Is(err, ErrLocked) {
			return err
		}
		if err := timing.Sleep(ctx, lockRetry); err != nil {
			return fmt.Errorf("%w: %w", ErrLocked, err)
		}
	}
}
