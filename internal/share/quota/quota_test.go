package quota

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestLeases(t *testing.T) {
	q, evicted := New(10), ""
	lease := func(name string) *Lease { return q.Lease(name[:1], func() { evicted += name }) }
	a1, a2, a3, b := lease("a1"), lease("a2"), lease("a3"), lease("b")
	got := fmt.Sprint(a1.Take(4), a2.Take(3), a3.Take(3), a1.Take(1), b.Take(2), a3.Take(-3), a1.Grow(2), a1.Grow(3))
	if want := "true true true false true false true false"; got != want || evicted != "a3a2a1" {
		t.Errorf("got %s and evicted %s, want %s and a3a2a1", got, evicted, want)
	}
	if b.Release(); b.Take(1) || q.Used() != 0 {
		t.Errorf("%d are used after the last release", q.Used())
	}
}

// Behind the full queue of one account, another waits only for those who hold the semaphore.
func TestSemaphore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewSemaphore(100, 4)
		ctx, stop := context.WithCancel(t.Context())
		var callers sync.WaitGroup
		for range 4 + MaxWaiting {
			callers.Go(func() {
				if release, err := s.Acquire(ctx, "a", 1); err == nil {
					time.Sleep(time.Second)
					release()
				}
			})
		}
		synctest.Wait()
		if _, err := s.Acquire(ctx, "a", 1); !errors.Is(err, ErrQueueFull) {
			t.Errorf("beyond the queue: %v", err)
		}
		began := time.Now()
		release, err := s.Acquire(ctx, "b", 500)
		if err != nil || time.Since(began) > 2*time.Second {
			t.Fatalf("the other account got %v after %v", err, time.Since(began))
		}
		stop()
		callers.Wait()
		if release(); s.Used() != 0 || len(s.queues) != 0 {
			t.Errorf("%d are used by %d accounts at the end", s.Used(), len(s.queues))
		}
		try := func(account string) bool { _, ok := s.TryAcquire(account, 25); return ok }
		if got := fmt.Sprint(try("a"), try("a"), try("a"), try("b")); got != "true true false true" {
			t.Errorf("without waiting: %s", got)
		}
	})
}
