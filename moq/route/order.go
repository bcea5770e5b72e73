package route

import (
	"cmp"
	"slices"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// compare returns the order of preference, negative if a is better, and the rule that decided. The
// rules are, in this order: the peer is present, all hops are known, lower warm cost, lower cold
// cost, published in this process, fewer hops, lower hash among routes forwarded by relays, newest.
// It is never 0 for two different routes.
//
// All rules but the last give the same result on every relay, so that relays agree. Except for the
// first, they are those of the Rust relay, so that this holds in a mixed mesh, too.
func (e *entry) compare(a, b *received) (int, Reason) {
	if c := cmp.Compare(e.presence(a), e.presence(b)); c != 0 {
		return c, Present
	}
	if c := compareBool(a.chain.unknown, b.chain.unknown); c != 0 {
		return c, Identified
	}
	if c := compareCost(a, b); c != 0 {
		return c, Cheaper
	}
	if c := compareBool(!a.link.peer.IsLocal(), !b.link.peer.IsLocal()); c != 0 {
		return c, Here
	}
	if c := cmp.Compare(len(a.chain.hops), len(b.chain.hops)); c != 0 {
		return c, Shorter
	}
	if c := cmp.Compare(a.hash(e.name), b.hash(e.name)); c != 0 {
		return c, Tie
	}
	return cmp.Compare(b.arrival, a.arrival), Newest
}

func compareCost(a, b *received) int {
	aWarm, aCold := a.cost()
	bWarm, bCold := b.cost()
	return cmp.Or(cmp.Compare(aWarm, bWarm), cmp.Compare(aCold, bCold))
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// hash breaks ties between forwarded routes. Routes of clients have none: of two sessions of a
// publisher the newer one wins.
func (r *received) hash(name string) uint64 {
	if !r.forwarded() {
		return 0
	}
	return wire.RouteHash(name, r.chain.hops)
}

// presence is how likely a route is to deliver; lower is better.
type presence uint8

const (
	there      presence = iota
	suspect             // a link on the way is suspect, or the route was too slow
	leaving             // the peer sent GOAWAY
	down                // a link on the way does not answer
	silent              // the peer does not answer requests for the name
	downstream          // it leads through a peer that pulls the name from us
	lingering           // the connection is lost
)

func (e *entry) presence(r *received) presence {
	switch {
	case r.link.gone:
		return lingering
	case slices.ContainsFunc(e.downstream, func(k *link) bool { return r.through(k.ID) }):
		return downstream
	case e.avoided(r, unanswered):
		return silent
	case r.trouble() == troubleDown:
		return down
	case r.link.Leaving:
		return leaving
	case e.trouble(r) == troubleSuspect:
		return suspect
	}
	return there
}

// setDownstream records whether a peer pulls the name from us, and returns whether that has
// changed.
func (e *entry) setDownstream(k *link, on bool) bool {
	i := slices.Index(e.downstream, k)
	switch {
	case on == (i >= 0):
		return false
	case on:
		e.downstream, k.pulls = append(e.downstream, k), append(k.pulls, e)
	default:
		at := slices.Index(k.pulls, e)
		e.downstream, k.pulls = slices.Delete(e.downstream, i, i+1), slices.Delete(k.pulls, at, at+1)
	}
	return true
}
