package simmesh

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/moq/session"
)

// The times of a graceful shutdown, as in package relay.
const (
	drainTimeout  = 10 * time.Second
	drainPoll     = 200 * time.Millisecond
	goawayTimeout = time.Second
)

// beginShutdown does what SIGTERM does: it sends GOAWAY on all sessions, present and future. It does not wait.
func (r *Relay) beginShutdown() {
	r.draining.Store(true)
	for _, s := range r.inbound() {
		r.running.Go(func() { goaway(s) })
	}
	r.cluster.Leave()
}

func goaway(s session.Engine) {
	ctx, cancel := context.WithTimeout(context.Background(), goawayTimeout)
	defer cancel()
	_ = s.Goaway(ctx, "") // a peer that misses it is closed after drainTimeout
}

// drained reports whether only idle sessions with relays are left.
func (r *Relay) drained() bool {
	return r.cluster.Idle() && !slices.ContainsFunc(r.inbound(), func(s session.Engine) bool {
		return r.m.linkOf(s.Conn().RemoteAddr()) == nil || !s.Idle()
	})
}

// inbound returns the sessions that others have dialled.
func (r *Relay) inbound() []session.Engine {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.sessions)
}
