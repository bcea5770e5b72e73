package ietf

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
)

// numbered maps the number on incoming streams to their readers: the alias of a track, or the id of
// a request. The peer chooses the number, and a stream can arrive before we know it.
type numbered[T any] struct {
	mu      sync.Mutex // guards what follows
	readers map[uint64]T
	retired []uint64  // numbers used most recently, oldest first
	added   gate.Gate // opens when a number is added
}

const (
	// numberWait is how long data waits for its reader. The answer that has the number may have
	// been lost and sent again, which takes one to three seconds.
	numberWait = 5 * time.Second
	// maxRetired is how many old numbers are remembered. Late data for these does not wait.
	maxRetired = 64
)

// add sets the reader for a number. It returns false if there is one.
func (n *numbered[T]) add(number uint64, r T) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if _, taken := n.readers[number]; taken {
		return false
	}
	if n.readers == nil {
		n.readers = make(map[uint64]T)
	}
	n.readers[number] = r
	n.retired = slices.DeleteFunc(n.retired, func(old uint64) bool { return old == number })
	n.added.Open()
	return true
}

func (n *numbered[T]) remove(number uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.readers, number)
	if len(n.retired) == maxRetired {
		n.retired = n.retired[1:]
	}
	n.retired = append(n.retired, number)
}

// get returns the reader for a number.
func (n *numbered[T]) get(number uint64) (r T, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	r, ok = n.readers[number]
	return r, ok
}

// find returns the reader for a number, and waits briefly for a number that is not known yet.
func (n *numbered[T]) find(ctx context.Context, number uint64) (r T, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, numberWait)
	defer cancel()
	n.added.Wait(ctx, &n.mu, func() bool {
		r, ok = n.readers[number]
		return ok || slices.Contains(n.retired, number)
	})
	return r, ok
}
