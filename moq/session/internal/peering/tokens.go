package peering

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/renewal"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// RightsChanged is the reason for closing a session whose new token changes what it may publish. moq-lite can neither
// refuse an announcement nor ask for one again, so the peer has to announce its broadcasts in a new session.
const RightsChanged = "rights changed"

// decision is a result of an access check that an open request relies on.
type decision struct {
	renewal.Right
	allowed bool
	end     func() // is called once if a new token reverses the decision
}

// decisions holds those of one session.
type decisions struct {
	mu   sync.Mutex // guards open; held during checks, so that a review misses no check under an older token
	open map[*decision]struct{}
}

// Present passes tokens of the peer to the session's authority, and then ends the requests that the session may no longer
// make. Without an authority it does nothing.
func (p *Peer) Present(ctx context.Context, presented renewal.Presentation) error {
	if p.Config.Authority == nil || len(presented.Tokens) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, p.Limits.Request, moq.ErrTimeout)
	defer cancel()
	presented.InUse = p.rightsInUse
	replaced, err := p.Config.Authority.Present(ctx, presented)
	if !replaced {
		return err
	}
	for _, d := range p.reversedDecisions() {
		d.end()
	}
	return nil
}

// Expires returns the time until the session expires, at least a millisecond; 0 = never, or unknown.
func (p *Peer) Expires() time.Duration {
	if p.Config.Authority == nil {
		return 0
	}
	at := p.Config.Authority.Expires()
	if at.IsZero() {
		return 0
	}
	return max(time.Until(at), time.Millisecond)
}

// ExpiresWithJitter is [Peer.Expires] less up to a tenth, so that clients whose tokens expire together renew at
// different times.
func (p *Peer) ExpiresWithJitter() time.Duration {
	left := p.Expires()
	return left - rand.N(left/10+1).Truncate(time.Millisecond)
}

// Reading calls end once the peer may no longer read a path, unless release is called first. end must not block.
func (p *Peer) Reading(path string, end func()) (release func()) {
	if !p.followsTokens() {
		return func() {}
	}
	relative, _ := wire.TrimPathPrefix(p.Path(path), p.Access.Root)
	allowed, release := p.decide(renewal.Right{Path: relative}, end)
	if !allowed { // the token has changed since the request was checked
		release()
		end()
	}
	return release
}

// Publishing reports whether the peer may publish a path. If a new token changes that before release is called, the
// session is closed with [RightsChanged].
func (p *Peer) Publishing(path string) (allowed bool, release func()) {
	if !p.followsTokens() {
		return p.Access.Publish(path), func() {}
	}
	return p.decide(renewal.Right{Path: path, Publish: true}, func() { p.Conn.Close(core.CodeNoError, RightsChanged) })
}

// followsTokens reports whether a new token can change the peer's rights. A relay of the cluster keeps its rights, which
// saves an entry for each of its many announcements.
func (p *Peer) followsTokens() bool { return p.Config.Authority != nil && !p.Access.Peer }

func (p *Peer) decide(r renewal.Right, end func()) (allowed bool, release func()) {
	all := &p.decisions
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.open == nil {
		all.open = make(map[*decision]struct{})
	}
	d := &decision{Right: r, allowed: p.allows(r), end: end}
	all.open[d] = struct{}{}
	return d.allowed, func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		delete(all.open, d)
	}
}

func (p *Peer) allows(r renewal.Right) bool {
	if r.Publish {
		return p.Access.Publish(r.Path)
	}
	return p.Access.Subscribe(r.Path)
}

// reversedDecisions removes and returns the decisions that no longer hold.
func (p *Peer) reversedDecisions() (reversed []*decision) {
	all := &p.decisions
	all.mu.Lock()
	defer all.mu.Unlock()
	for d := range all.open {
		if p.allows(d.Right) != d.allowed {
			reversed = append(reversed, d)
			delete(all.open, d)
		}
	}
	return reversed
}

func (p *Peer) rightsInUse(yield func(renewal.Right) bool) {
	p.decisions.mu.Lock()
	open := slices.Collect(maps.Keys(p.decisions.open))
	p.decisions.mu.Unlock()
	for _, d := range open {
		if d.allowed && !yield(d.Right) {
			return
		}
	}
}
