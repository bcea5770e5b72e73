package peering

import (
	"slices"
	"sync"

	"github.com/moqmesh/moqmesh/moq/session/core"
)

// The kinds of limits for which package core exports no constants.
var limitPeerStreams, limitLinkMemory = limitNamed("peer_streams"), limitNamed("link_memory")

func limitNamed(name string) core.Limit {
	all := core.AllLimits()
	return all[slices.IndexFunc(all, func(l core.Limit) bool { return l.String() == name })]
}

// TakeSubscription reserves room for a subscription of the peer, in the limits that it shares with other sessions and in
// the streams of a link. It counts a refusal.
func (p *Peer) TakeSubscription() bool {
	if !p.groupStreams.take() {
		p.outOfStreams()
		return false
	}
	if p.takeShared() {
		return true
	}
	p.groupStreams.give()
	if !p.isLink {
		p.Counters().Limited.Over(core.LimitAll)
		return false
	}
	p.Counters().Limited.Over(limitLinkMemory)
	p.warnNoMemory.Do(func() {
		p.Log.Warn("links have used up their memory, so further tracks are refused", "cure", "give the program more memory")
	})
	return false
}

func (p *Peer) takeShared() bool {
	if !p.Access.Subscriptions.Take() {
		return false
	}
	if own := p.Config.Subscriptions; own != nil && !own.Take() {
		p.Access.Subscriptions.Give()
		return false
	}
	return true
}

// GiveSubscription undoes TakeSubscription.
func (p *Peer) GiveSubscription() {
	if own := p.Config.Subscriptions; own != nil {
		own.Give()
	}
	p.Access.Subscriptions.Give()
	p.groupStreams.give()
}

// groupStreams keeps a relay from subscribing to more tracks than it allows us streams for their groups, which would stall
// those that it has. The zero value has no limit.
type groupStreams struct {
	conn uniCreditor // nil = no limit

	mu            sync.Mutex // guards what follows
	allowed       uint64     // the most credit that has been seen
	subscriptions uint64
}

// uniCreditor is a connection that may know how many more unidirectional streams its peer allows.
type uniCreditor interface {
	UniStreamCredit() (n uint64, known bool)
}

// watch begins to limit subscriptions, if conn tells its credit.
func (g *groupStreams) watch(conn core.Conn) {
	if c, ok := conn.(uniCreditor); ok {
		if n, known := c.UniStreamCredit(); known {
			g.conn, g.allowed = c, n
		}
	}
}

func (g *groupStreams) take() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.conn != nil {
		n, _ := g.conn.UniStreamCredit()
		g.allowed = max(g.allowed, n)
		if g.subscriptions >= g.allowed {
			return false
		}
	}
	g.subscriptions++
	return true
}

func (g *groupStreams) give() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.subscriptions--
}
