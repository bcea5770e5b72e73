package sessions

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/relay/auth"
)

// Pending bounds sessions or requests that wait: each holds 20 to 60 kB of memory.
type Pending struct {
	mu     sync.Mutex // guards what follows
	most   int        // in all
	each   int        // from one address
	all    int
	byAddr map[netip.Addr]int
}

func newPending() *Pending {
	return &Pending{most: 4096, each: 1024, byAddr: make(map[netip.Addr]int)}
}

// SetEach sets the bound for one address.
func (p *Pending) SetEach(n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.each = n
}

// Taken returns how many are waiting.
func (p *Pending) Taken() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.all
}

// Begin counts one from an address until leave is called. ok is false if there are too many.
func (p *Pending) Begin(from netip.Addr) (leave func(), ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.all >= p.most || p.byAddr[from] >= p.each {
		return nil, false
	}
	p.all++
	p.byAddr[from]++
	return sync.OnceFunc(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.all--
		decrease(p.byAddr, from)
	}), true
}

// AdmitFetch admits an HTTP request that reads a group, or returns why not. A full relay serves
// only viewers that have a place. Call found when the group is there.
func (t *Table) AdmitFetch(g auth.Grant, from netip.Addr) (found func(), reason string) {
	if !g.Peer && !t.admitter.admits(time.Now(), t.aliases.resolve(viewerOf(g, from))) {
		return nil, refusedFull
	}
	found, ok := t.Fetches.Begin(from)
	if !ok {
		return nil, refusedFetches
	}
	return found, ""
}

// responses are the open responses of /fetch.
type responses struct {
	mu   sync.Mutex // guards open
	open map[*auth.Grant]context.CancelFunc
}

// Respond returns a context that ends when the token of a grant is closed, or no longer reaches the grant's root. The caller
// must call done.
func (t *Table) Respond(ctx context.Context, g auth.Grant) (_ context.Context, done func()) {
	ctx, cancel := context.WithCancel(ctx)
	r := &t.responses
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.open == nil {
		r.open = make(map[*auth.Grant]context.CancelFunc)
	}
	r.open[&g] = cancel
	return ctx, func() {
		cancel()
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.open, &g)
	}
}

func (r *responses) end(which func(auth.Grant) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for g, cancel := range r.open {
		if which(*g) {
			cancel()
		}
	}
}
