//go:build unix

package coordfile

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

// lockPause is the time between two attempts at a lock that somebody holds. Writers
// hold it for as long as it takes to write some kilobytes.
const lockPause = 10 * time.Millisecond

// lock takes flock(2) on f, shared or exclusive, as soon as it is free. A blocking call
// could not be left when ctx ends.
func lock(ctx context.Context, f *os.File, how int) error {
	for {
		err := syscall.Flock(int(f.Fd()), how|syscall.LOCK_NB)
		if err == nil {
			return nil
		}
		if !errors.Is(err, syscall.EWOULDBLOCK) && !errors.Is(err, syscall.EINTR) {
			return fmt.Errorf("lock coordinator file: %w", err)
		}
		if err := timing.Sleep(ctx, lockPause); err != nil {
			return fmt.Errorf("lock coordinator file: held by another program: %w", err)
		}
	}
}

func lockShared(ctx context.Context, f *os.File) error { return lock(ctx, f, syscall.LOCK_SH) }
func lockAlone(ctx context.Context, f *os.File) error  { return lock(ctx, f, syscall.LOCK_EX) }
