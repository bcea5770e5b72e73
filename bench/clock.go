package bench

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

// clock counts from the moment at which the publisher begins. Before that it
// stands at a negative value.
type clock struct {
	base  time.Time
	began atomic.Int64 // nanoseconds after base; 0 = not yet
}

func newClock() *clock { return &clock{base: time.Now()} }

// begin sets zero to now.
func (c *clock) begin() { c.began.Store(int64(time.Since(c.base))) }

// now is the time since begin.
func (c *clock) now() time.Duration {
	began := c.began.Load()
	if began == 0 {
		return -1
	}
	return time.Since(c.base) - time.Duration(began)
}

// until waits until the clock shows t.
func (c *clock) until(ctx context.Context, t time.Duration) error {
	return timing.Sleep(ctx, t-c.now())
}

// wallClock is the clock that package moq needs for objects.
type wallClock struct{}

func (wallClock) Now() time.Time                      { return time.Now() }
func (wallClock) AfterFunc(d time.Duration, f func()) { time.AfterFunc(d, f) }
