package route

import (
	"cmp"
	"slices"
)

// grade is how far a route has come in the selection; lower is further.
type grade uint8

const (
	feasible       grade = iota // we may pull from it
	uphill                      // its neighbour is not lower than we are
	fuller                      // the name fits nowhere, and another route has more room, see keepLeastFull
	otherPublisher              // another publisher is preferred
	unfit                       // another route is more likely to deliver
)

// gradeRoutes narrows the routes down to the feasible ones. Unless no route is usable, at least one remains.
func (t *Table) gradeRoutes(e *entry, eligible func(*received) bool) {
	for i := range e.routes {
		r := &e.routes[i]
		r.grade = unfit
		if e.usable(r) && eligible(r) {
			r.grade = feasible
		}
	}
	fittest := e.firstFeasible(compareFitness)
	if fittest == nil {
		return
	}
	e.demote(unfit, func(r *received) bool { return compareFitness(r, fittest) > 0 })
	idleStandby := e.keepBestPublisher()
	e.keepLeastFull()
	t.keepDownhill(e, idleStandby)
	e.byWarm = slices.ContainsFunc(e.routes, func(r received) bool { return r.grade == feasible && r.partial() })
}

// firstFeasible returns the feasible route that comes first in an order, or nil.
func (e *entry) firstFeasible(order func(a, b *received) int) (first *received) {
	for i := range e.routes {
		if r := &e.routes[i]; r.grade == feasible && (first == nil || order(r, first) < 0) {
			first = r
		}
	}
	return first
}

// demote gives another grade to the feasible routes that fail.
func (e *entry) demote(to grade, fails func(*received) bool) {
	for i := range e.routes {
		if r := &e.routes[i]; r.grade == feasible && fails(r) {
			r.grade = to
		}
	}
}

// compareFitness prefers the route that is more likely to deliver. A fallback delivers only once its neighbour has
// switched to it, so a lower price is no reason to take it.
func compareFitness(a, b *received) int {
	return cmp.Or(
		cmp.Compare(a.presence, b.presence),
		compareBool(a.chain.unknown, b.chain.unknown),
		compareBool(a.fallback(), b.fallback()),
	)
}

// keepBestPublisher applies rule 1. Routes that do not tell their publisher's price are left to their height, which
// includes it. idleStandby is the best publisher if that is a standby that does not work, or else 0.
func (e *entry) keepBestPublisher() (idleStandby uint64) {
	if e.hasOnePublisher() {
		return 0
	}
	best := e.firstFeasible(e.comparePublishers)
	e.demote(otherPublisher, func(r *received) bool {
		return r.chain.publisher() != best.chain.publisher() && !r.partial() && e.comparePublishers(r, best) > 0
	})
	if m := best.metrics(); !m.Partial && m.Price > 0 && !e.working(best) {
		return best.chain.publisher()
	}
	return 0
}

func (e *entry) hasOnePublisher() bool {
	for i := range e.routes {
		if e.routes[i].chain.publisher() != e.routes[0].chain.publisher() {
			return false
		}
	}
	return true
}

// comparePublishers prefers the lower price, then a standby that works, and of two that do the lower hash.
func (e *entry) comparePublishers(a, b *received) int {
	am, bm := a.metrics(), b.metrics()
	if c := cmp.Or(compareBool(am.Partial, bm.Partial), cmp.Compare(am.Price, bm.Price)); c != 0 || am.Price == 0 {
		return c
	}
	if aWorks, bWorks := e.working(a), e.working(b); !aWorks || !bWorks {
		return compareBool(!aWorks, !bWorks)
	}
	return cmp.Compare(hashOf(e.name, a.chain.publisher()), hashOf(e.name, b.chain.publisher()))
}

// working reports whether the route leads to a standby that has subscribers. Not every publisher says so itself.
func (e *entry) working(r *received) bool {
	m := r.metrics()
	return m.Working || m.Price > 0 && r.direct() && e.carry.on() && e.serves(r)
}

// keepDownhill applies rules 2 and 3. Without metrics, a discount is the only sign that another standby works, so
// such a route stays beside an idle one.
func (t *Table) keepDownhill(e *entry, idleStandby uint64) {
	self := t.cfg.Self
	lowest := e.firstFeasible(func(a, b *received) int {
		hidden := compareBool(t.hidesHeight(e, a), t.hidesHeight(e, b))
		if c := cmp.Or(hidden, cmp.Compare(a.costOver(), b.costOver())); c != 0 {
			return c
		}
		return cmp.Or(
			e.heightOver(a, self).compare(e.name, e.heightOver(b, self)),
			cmp.Compare(b.linkCost(), a.linkCost()),
			cmp.Compare(a.arrival, b.arrival),
		)
	})
	own := e.heightOver(lowest, self)
	e.lowest = t.cheapest(e, lowest, own).link
	e.demote(uphill, func(r *received) bool {
		works := idleStandby != 0 && r.partial() && r.shared() > 0 && r.chain.publisher() != idleStandby
		return r != lowest && (t.hidesHeight(e, r) || !works && !e.below(r, own) || r.needlessDetour(lowest))
	})
}

// cheapest returns the route that we name as the source of our height. Of the feasible ones that give the same height as lowest,
// it is the one that a mesh without viewers takes. Neighbours break their ties by its hops, so it must not depend on who pulls.
func (t *Table) cheapest(e *entry, lowest *received, own height) *received {
	best := lowest
	for i := range e.routes {
		r := &e.routes[i]
		if r == lowest || r.grade != feasible || e.heightOver(r, t.cfg.Self) != own || t.hidesHeight(e, r) {
			continue
		}
		if order, _ := e.breakTie(r, best, (*received).cheapestHops); order < 0 {
			best = r
		}
	}
	return best
}

// needlessDetour reports whether r is more expensive than the cheapest route, while neither its link is cheaper
// nor its neighbour has viewers. Any discount then comes from relays like us, which would keep each other there.
func (r *received) needlessDetour(lowest *received) bool {
	if r.partial() || r.direct() || lowest.direct() || r.stated != nil && r.stated.Viewed {
		return false
	}
	return r.costOver() > lowest.costOver() && r.linkCost() >= lowest.linkCost()
}

// below reports whether the neighbour is lower than own. A publisher pulls from nobody, so it wins a tie. So does a
// relay without metrics that was first, because it may not follow us.
func (e *entry) below(r *received, own height) bool {
	cost := r.heightCost()
	if cost != own.cost || r.direct() || !r.hasMetrics && (!e.carry.on() || e.serves(r)) {
		return cost <= own.cost
	}
	return r.height().compare(e.name, own) < 0
}

// hidesHeight reports whether switching to r could close a loop because its link has one price, whose discount hides
// what the neighbour pays. The hash has to do then: all relays of the route must rank below us.
func (t *Table) hidesHeight(e *entry, r *received) bool {
	if r.link.WireCost != CostOne || r.hasMetrics || r.warm != 0 || r.relays() < 1 || !e.carry.on() || e.serves(r) {
		return false
	}
	own := hashOf(e.name, t.cfg.Self)
	return slices.ContainsFunc(r.chain.hops[r.head():], func(id uint64) bool { return hashOf(e.name, id) >= own })
}
