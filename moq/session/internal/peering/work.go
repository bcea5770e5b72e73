package peering

import (
	"context"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// Work runs the goroutines of a session. They end with its connection.
type Work struct {
	conn   context.Context
	fail   func(error)
	served chan struct{} // closed when the peer has its rights and limits
	wg     sync.WaitGroup

	mu    sync.Mutex // guards ended
	ended bool       // Wait has been called
}

// Go runs f for work that is already part of the session.
func (w *Work) Go(f func()) { w.wg.Go(f) }

// Run is like Go for essential work: an error ends the session.
func (w *Work) Run(f func(ctx context.Context) error) {
	w.wg.Go(func() {
		err := f(w.conn)
		if err == nil || core.Ended(err) && EndsSoon(w.conn) {
			return // no error, or the end of the connection
		}
		w.fail(err)
	})
}

// Begin runs f for a caller outside the session, who may come before it is served: f then waits for
// that, or for the end of the connection. ok is false if the session has ended.
func (w *Work) Begin(f func(ctx context.Context)) (ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.ended {
		w.wg.Go(func() {
			select {
			case <-w.served:
			case <-w.conn.Done():
			}
			f(w.conn)
		})
	}
	return !w.ended
}

// Wait prevents new work and waits for the rest.
func (w *Work) Wait() {
	w.mu.Lock()
	w.ended = true
	w.mu.Unlock()
	w.wg.Wait()
}

// behindResets is how long the close of a session can arrive after the resets of its streams.
const behindResets = 500 * time.Millisecond

// EndsSoon waits for a session to close after its streams were reset. On WebTransport the close can
// arrive later, and has the reason. ctx is the connection's.
func EndsSoon(ctx context.Context) bool { return timing.Sleep(ctx, behindResets) != nil }
