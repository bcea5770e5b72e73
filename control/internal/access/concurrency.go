package access

import (
	"context"
	"sync"
	"time"
)

// An account has up to maxRunning calls in progress. Others wait for up to maxWait, and the rate limit bounds their number.
const (
	maxRunning = 16
	maxWait    = 15 * time.Second
)

// Concurrency keeps a burst of one account's calls from taking all connections to the store. The zero value is ready.
type Concurrency struct {
	running sync.Map // scope -> chan struct{}
}

// Enter waits until an account may have another call in progress, which ends with leave. ok is false if that takes too long.
func (c *Concurrency) Enter(ctx context.Context, scope string) (leave func(), ok bool) {
	found, _ := c.running.LoadOrStore(scope, make(chan struct{}, maxRunning))
	running := found.(chan struct{})
	select {
	case running <- struct{}{}:
		return func() { <-running }, true
	case <-time.After(maxWait):
	case <-ctx.Done():
	}
	return nil, false
}
