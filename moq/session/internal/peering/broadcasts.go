package peering

import (
	"sync"
	"sync/atomic"
)

// Broadcasts counts the broadcasts to which a session is subscribed, in one direction.
type Broadcasts struct {
	mu   sync.Mutex // guards subs
	subs map[string]int
}

// Join adds a subscription to a broadcast until leave is called. opened counts the first one of a
// broadcast, closed the end of the last.
func (a *Broadcasts) Join(path string, opened, closed *atomic.Uint64) (leave func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.subs == nil {
		a.subs = make(map[string]int)
	}
	if a.subs[path]++; a.subs[path] == 1 {
		opened.Add(1)
	}
	return func() { a.leave(path, closed) }
}

func (a *Broadcasts) leave(path string, closed *atomic.Uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.subs[path]--; a.subs[path] == 0 {
		delete(a.subs, path)
		closed.Add(1)
	}
}
