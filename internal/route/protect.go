package route

import (
	"cmp"
	"slices"
	"time"
)

// Protection says whether a name is pulled over two routes, or why not.
type Protection uint8

// States of protection.
const (
	Unprotected   Protection = iota // it was not asked for
	Protected                       // two healthy routes that share no relay after the publisher's
	NoViewers                       // only relays with viewers pull twice
	PublishedHere                   // the publisher is connected to this relay alone
	NoOtherRoute                    // there is one route to this publisher
	SharedRelay                     // all other routes share a relay with the serving one
	RouteSuspect                    // one of the two routes is suspect or down
	Unsettled                       // the neighbour on the other route does not use it itself
)

// String is what operators are shown.
func (p Protection) String() string {
	return [...]string{
		Unprotected: "unprotected", Protected: "protected", NoViewers: "no viewers", PublishedHere: "published here",
		NoOtherRoute: "no other route", SharedRelay: "shared relay", RouteSuspect: "suspect route", Unsettled: "unsettled",
	}[p]
}

// Protect sets whether a carried name is to be protected, and whether it has viewers at this relay.
// A protected name is offered without a discount, which would draw both routes onto one link.
func (t *Table) Protect(now time.Time, name string, protect, viewers bool) []Change {
	e := t.names[name]
	if e == nil || e.protect == protect && e.viewers == viewers {
		return nil
	}
	e.protect, e.viewers = protect, viewers
	return t.review(nil, e, t.epoch.at(now), false)
}

// Second returns the route over which a name is pulled besides the serving one.
func (t *Table) Second(name string) (Choice, bool) {
	e := t.names[name]
	if e == nil || e.second == nil {
		return Choice{}, false
	}
	return choice(e.from(e.second.peer))
}

// Protection returns whether a name is protected, or why not.
func (t *Table) Protection(name string) Protection {
	e := t.names[name]
	if e == nil || !e.protect || e.current() == nil {
		return Unprotected
	}
	current := e.current()
	switch {
	case !e.viewers:
		return NoViewers
	case e.second != nil && max(e.trouble(current), e.trouble(e.from(e.second.peer))) >= troubleSuspect:
		return RouteSuspect
	case e.second != nil:
		return Protected
	case current.relays() < 1:
		return PublishedHere
	case e.best(func(r *received) bool { return r.joins(current) && r.disjoint(current) }) != nil:
		return Unsettled
	case e.best(func(r *received) bool { return r.joins(current) }) != nil:
		return SharedRelay
	}
	return NoOtherRoute
}

// chooseSecond selects the second route, and reports whether it has changed.
func (e *entry) chooseSecond() (changed bool) {
	before, current := e.second, e.current()
	e.second = nil
	if !e.protect || !e.viewers || current == nil {
		return before != nil
	}
	var best *received
	for i := range e.routes {
		r := &e.routes[i]
		fit := e.usable(r) && r.joins(current) && r.disjoint(current) && r.usedAnyway(current)
		if fit && (best == nil || e.compareSeconds(r, best, before) < 0) {
			best = r
		}
	}
	if best != nil {
		e.second = best.link
	}
	return e.second != before
}

// usedAnyway reports whether the neighbour uses r whether or not we pull it (rule 5). Pulling its fallback would make
// it move. Without metrics that shows in the costs: it pays less than it would through us (RFC 5286 §3.1).
func (r *received) usedAnyway(current *received) bool {
	if r.direct() || r.hasMetrics {
		return r.direct() || r.inUse()
	}
	_, theirs := r.offered()
	_, ours := current.cost()
	return withoutSurcharges(theirs) < add(ours, r.price())
}

// compareSeconds is negative if a is the better second route. The one in use, which can be nil, is
// only left for a healthier one.
func (e *entry) compareSeconds(a, b *received, inUse *link) int {
	_, aCold := a.cost()
	_, bCold := b.cost()
	order, _ := e.compare(a, b)
	return cmp.Or(
		compareBool(e.avoided(a, unanswered), e.avoided(b, unanswered)),
		cmp.Compare(e.trouble(a), e.trouble(b)),
		compareBool(a.link != inUse, b.link != inUse),
		cmp.Compare(aCold, bCold),
		order,
	)
}

// joins reports whether r is another way to the publisher of o.
func (r *received) joins(o *received) bool {
	return r.neighbour() != o.neighbour() && !r.link.gone && r.chain.publisher() != 0 && r.chain.publisher() == o.chain.publisher()
}

// disjoint reports whether two routes share no relay, unless it is the first of both. An unknown hop
// could be any relay.
func (r *received) disjoint(o *received) bool {
	ours, theirs := r.chain.hops[r.head():], o.chain.hops[o.head():]
	if len(ours) > 0 && len(theirs) > 0 && ours[0] == theirs[0] {
		ours, theirs = ours[1:], theirs[1:]
	}
	return !slices.Contains(ours, 0) && !slices.Contains(theirs, 0) &&
		!slices.ContainsFunc(ours, func(id uint64) bool { return slices.Contains(theirs, id) })
}
