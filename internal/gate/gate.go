// Package gate lets goroutines wait for the next change of a value.
package gate

import (
	"context"
	"sync"
)

// Gate is guarded by the mutex of the value. The zero value is ready.
type Gate struct{ next chan struct{} }

// Next returns a channel that is closed at the next change.
func (g *Gate) Next() <-chan struct{} {
	if g.next == nil {
		g.next = make(chan struct{})
	}
	return g.next
}

// Open wakes all waiting goroutines.
func (g *Gate) Open() {
	if g.next != nil {
		close(g.next)
		g.next = nil
	}
}

// Wait blocks until ready returns true, or returns the cause of ctx. It calls ready with mu held: once at first, and then
// after each change.
func (g *Gate) Wait(ctx context.Context, mu *sync.Mutex, ready func() bool) error {
	for {
		mu.Lock()
		if ready() {
			mu.Unlock()
			return nil
		}
		changed := g.Next()
		mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
