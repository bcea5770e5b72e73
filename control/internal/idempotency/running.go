package idempotency

import (
	"context"
	"errors"
	"sync"
)

// ErrInProgress refuses a retry that has waited in vain for an earlier attempt.
var ErrInProgress = errors.New("a request with this " + Header + " is still in progress")

// Running lets the requests with one key take turns within a process. It has an entry for each request in progress. The
// zero value is ready to use.
type Running struct {
	mu   sync.Mutex
	ends map[string]chan struct{} // by the ID of the request
}

// Begin waits until no other request with an ID is in progress. This one then is, until end is called.
func (r *Running) Begin(ctx context.Context, id string) (end func(), err error) {
	for {
		ended, first := r.join(id)
		if first {
			return func() { r.end(id) }, nil
		}
		select {
		case <-ended:
		case <-ctx.Done():
			return nil, ErrInProgress
		}
	}
}

func (r *Running) join(id string) (ended <-chan struct{}, first bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if ended, ok := r.ends[id]; ok {
		return ended, false
	}
	if r.ends == nil {
		r.ends = make(map[string]chan struct{})
	}
	r.ends[id] = make(chan struct{})
	return nil, true
}

func (r *Running) end(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.ends[id])
	delete(r.ends, id)
}
