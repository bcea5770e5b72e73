package peering

import (
	"context"
	"sync"

	"github.com/moqmesh/moqmesh/internal/gate"
)

// Pending counts answers that the peer is waiting for.
type Pending struct {
	mu      sync.Mutex // guards what follows
	owed    int
	settled gate.Gate // opens whenever an answer is complete
}

// Add adds an answer until done is called.
func (p *Pending) Add() (done func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.owed++
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.owed--
		p.settled.Open()
	}
}

// None reports whether no answer is pending.
func (p *Pending) None() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.owed == 0
}

// Await waits until no answer is pending, or one of the contexts ends.
func (p *Pending) Await(ctx, conn context.Context) {
	for ctx.Err() == nil && conn.Err() == nil {
		p.mu.Lock()
		if p.owed == 0 {
			p.mu.Unlock()
			return
		}
		settled := p.settled.Next()
		p.mu.Unlock()
		select {
		case <-settled:
		case <-ctx.Done():
		case <-conn.Done():
		}
	}
}
