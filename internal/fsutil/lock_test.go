//go:build unix

package fsutil

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// TestLock: the other holder calls flock(2) itself, as other releases and programs do.
func TestLock(t *testing.T) {
	for _, tc := range []struct {
		held int
		kind LockKind
		want error
	}{
		{syscall.LOCK_SH, Shared, nil},
		{syscall.LOCK_SH, Exclusive, ErrLocked},
		{syscall.LOCK_EX, Shared, ErrLocked},
		{syscall.LOCK_EX, Exclusive, ErrLocked},
	} {
		synctest.Test(t, func(t *testing.T) {
			theirs, err := os.Create(filepath.Join(t.TempDir(), "lock"))
			must(t, err)
			must(t, syscall.Flock(int(theirs.Fd()), tc.held))
			ours, err := os.Open(theirs.Name())
			must(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if err := Lock(ctx, ours, tc.kind); !errors.Is(err, tc.want) || !errors.Is(err, ctx.Err()) {
				t.Errorf("%+v: Lock = %v", tc, err)
			}
			locked := make(chan error)
			go func() { locked <- Lock(t.Context(), ours, tc.kind) }()
			synctest.Wait()
			must(t, errors.Join(theirs.Close(), <-locked, ours.Close()))
		})
	}
}
