package route

import (
	"cmp"
	"slices"
)

// State is the state of a route.
type State uint8

// States of a route.
const (
	Serving     State = iota // we pull from it
	Standby                  // usable, but another one serves
	Quarantined              // held down: worse than a route that has just ended
	Hidden                   // leads through a peer that has just withdrawn the name
	Looped                   // its hop list contains our own id, or one id twice
	TooLong                  // its hop list exceeds Config.MaxHops
	Leaving                  // used only if there is no other: the peer sent GOAWAY
	Silent                   // used only if there is no other: requests are not answered
	Lingering                // the connection is lost and may return
	Second                   // we pull from it as well, because the name is protected
	Slow                     // used only if there is no other: it delivered too slowly
)

var states = [...]string{
	Serving: "serving", Standby: "standby", Quarantined: "quarantined", Hidden: "hidden",
	Looped: "looped", TooLong: "too long", Leaving: "leaving", Silent: "silent", Lingering: "lingering",
	Second: "second", Slow: "slow",
}

// String is the word shown to operators.
func (s State) String() string { return states[s] }

// Candidate explains one route of a name.
type Candidate struct {
	Peer Peer
	Link Link // zero for Local
	Hops []uint64
	// ReceivedWarm and ReceivedCold are the received prices, up to the neighbour. Price is that of
	// the last link, and PriceFrom its origin: "own", "declared", "default", "tree" or "detour" under a
	// [Plan], or "" for broadcasts of this process.
	ReceivedWarm, ReceivedCold uint64
	Price                      uint64
	PriceFrom                  string
	// Warm and Cold are the totals that are compared.
	Warm, Cold uint64
	// Surcharge is what the totals include because the last link is full, suspect or down.
	Surcharge uint64
	// Health is that of the worst link on the way, as far as the prices tell.
	Health Health
	State  State
	// Rule decided between this route and the serving one. For the serving route, it decided
	// against the second best.
	Rule Reason
	// Held, for the serving route: readers are still told another route or price.
	Held bool
}

// Explain lists all routes of a name: the serving one, then the others by preference, then those
// that cannot be used.
func (t *Table) Explain(name string) []Candidate {
	e := t.names[name]
	if e == nil {
		return nil
	}
	current := e.current()
	order := make([]*received, len(e.routes))
	for i := range e.routes {
		order[i] = &e.routes[i]
	}
	slices.SortFunc(order, func(a, b *received) int {
		preferred, _ := e.compare(a, b)
		return cmp.Or(
			compareBool(a != current, b != current),
			compareBool(!e.usable(a), !e.usable(b)),
			preferred,
		)
	})
	list := make([]Candidate, len(order))
	for i, r := range order {
		list[i] = r.candidate(e.stand(r, current), t.rule(e, r, current))
		list[i].Held = r == current && e.announceAt != 0
	}
	return list
}

// stand returns the state of a route.
func (e *entry) stand(r, current *received) State {
	switch s := e.state(r); {
	case s != Standby:
		return s
	case r == current:
		return Serving
	case r.link.gone:
		return Lingering
	case r.link == e.second:
		return Second
	case e.avoided(r, unanswered):
		return Silent
	case e.avoided(r, tooSlow):
		return Slow
	case r.link.Leaving:
		return Leaving
	}
	return Standby
}

// rule returns the rule that decided about a route.
func (t *Table) rule(e *entry, r, current *received) Reason {
	switch {
	case !e.usable(r):
		return Unusable
	case r == current:
		return e.why
	}
	return e.between(current, r)
}

// candidate describes the route for operators.
func (r *received) candidate(s State, why Reason) Candidate {
	c := Candidate{Peer: r.link.peer, Link: r.link.Link, Hops: r.chain.hops, State: s, Rule: why}
	c.ReceivedWarm, c.ReceivedCold = r.offered()
	c.Warm, c.Cold = r.cost()
	c.Price, c.Surcharge = r.price(), r.surcharge()
	c.Health = [...]Health{troubleSuspect: Suspect, troubleDown: Down}[r.trouble()]
	if !c.Peer.IsLocal() {
		c.PriceFrom = r.priceFrom()
	}
	return c
}
