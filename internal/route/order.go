package route

import (
	"cmp"
	"slices"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// compare returns the order of preference, negative if a is better, and the rule that decided. It is never 0 for two
// different routes. Ties are broken as by moq-relay 0.14 and 0.17, so that a mixed mesh agrees, too.
func (e *entry) compare(a, b *received) (int, Reason) {
	if c := cmp.Compare(a.presence, b.presence); c != 0 {
		return c, Present
	}
	if c := compareBool(a.chain.unknown, b.chain.unknown); c != 0 {
		return c, Identified
	}
	if c := cmp.Compare(a.grade, b.grade); c != 0 {
		return c, Guarded // see gradeReason
	}
	if c := e.compareCost(a, b); c != 0 {
		return c, Cheaper
	}
	return e.breakTie(a, b, (*received).hops)
}

func (e *entry) order(a, b *received) int {
	order, _ := e.compare(a, b)
	return order
}

// gradeReason explains the order of routes with different grades. If their announced costs lead to the same, that is
// the simpler explanation.
func (e *entry) gradeReason(a, b *received, order int) Reason {
	aWarm, aCold := a.cost()
	bWarm, bCold := b.cost()
	announced, why := cmp.Or(cmp.Compare(aWarm, bWarm), cmp.Compare(aCold, bCold)), Cheaper
	if announced == 0 {
		announced, why = e.breakTie(a, b, (*received).hops)
	}
	switch worse := max(a.grade, b.grade); {
	case announced == order:
		return why
	case worse == uphill:
		return Guarded
	case worse == fuller:
		return Room
	case worse == unfit: // see loyalty
		return Dwelling
	}
	return PublisherPrice
}

// compareCost compares two routes of one grade. Only feasible ones get their discount.
func (e *entry) compareCost(a, b *received) int {
	if a.grade == feasible {
		if c := cmp.Compare(e.marginal(a), e.marginal(b)); c != 0 {
			return c
		}
	}
	_, aCold := a.cost()
	_, bCold := b.cost()
	return cmp.Compare(aCold, bCold)
}

// breakTie orders routes of equal cost. Where prices differ by direction, it first prefers the cheaper last link: more of
// that route can be shared, so the next relay gets the broadcast for less. hops returns the list whose length counts.
func (e *entry) breakTie(a, b *received, hops func(*received) []uint64) (int, Reason) {
	if c := cmp.Compare(a.unsharedPrice(), b.unsharedPrice()); c != 0 && e.sendPrice != 0 {
		return c, Cheaper
	}
	if c := compareBool(!a.link.peer.IsLocal(), !b.link.peer.IsLocal()); c != 0 {
		return c, Here
	}
	if c := cmp.Compare(len(hops(a)), len(hops(b))); c != 0 {
		return c, Shorter
	}
	if c := cmp.Compare(a.hash(e.name), b.hash(e.name)); c != 0 {
		return c, Tie
	}
	return cmp.Compare(b.arrival, a.arrival), Newest
}

func (r *received) hops() []uint64 { return r.chain.hops }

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
//
// The hop list is that of the neighbour's cheapest route, which it uses unless a discount draws it away. The hops of such a
// detour can depend on our own choice, because an idle neighbour follows the discount that we cause elsewhere. Two routes would
// then win the tie in turn, for good.
func (r *received) hash(name string) uint64 {
	if !r.forwarded() {
		return 0
	}
	return wire.RouteHash(name, r.cheapestHops())
}

// presence is how likely a route is to deliver; lower is better.
type presence uint8

const (
	there      presence = iota
	suspect             // a link on the way is suspect, or the route was too slow
	leaving             // a relay on the way sent GOAWAY
	down                // a link on the way does not answer
	silent              // the peer does not answer requests for the name
	downstream          // it leads through a peer whose source we are
	lingering           // the connection is lost
)

// notePresence updates the presence of all routes.
func (e *entry) notePresence() {
	for i := range e.routes {
		e.routes[i].presence = e.presenceOf(&e.routes[i])
	}
}

// dependsOnUs reports whether a peer that pulls the name from us has no other source. One that says otherwise is only
// finishing a hand-over, or pulling a second route. It may say so on a later connection, after a restart.
func (e *entry) dependsOnUs(k *link) bool {
	return !slices.ContainsFunc(e.routes, func(r received) bool {
		return r.link.ID == k.ID && r.link.peer >= k.peer && r.inUse() && r.refused == Standby
	})
}

func (e *entry) presenceOf(r *received) presence {
	switch {
	case r.link.gone:
		return lingering
	case slices.ContainsFunc(e.downstream, func(k *link) bool { return r.through(k.ID) && e.dependsOnUs(k) }):
		return downstream
	case e.avoided(r, unanswered):
		return silent
	case r.trouble() == troubleDown:
		return down
	case r.leaving():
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
