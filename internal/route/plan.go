package route

import (
	"slices"
	"strings"
	"time"
)

// plannedPrice is the price of the link to the parent in a planned tree. It is not 0, so that height grows with depth.
const plannedPrice = 1

// Branch is the place of a relay in a planned tree.
type Branch struct {
	// Parent is the hop id of the neighbour to pull from; 0 = unknown, so every link is a detour.
	Parent uint64
	// Detour is added to the price of every other link. It must exceed the price of the whole way along the tree.
	Detour uint32
}

// Plan returns the branch for a name that enters the mesh at the relay with the hop id source. ok is false if there is
// no tree for that. It must be quick, must not call the table, and must always give the same answer.
type Plan func(name string, source uint64) (b Branch, ok bool)

// planned is what a plan does to the price of a route's last link. The zero value leaves that as it is.
type planned struct {
	detour uint32
	parent bool
}

// SetPlan replaces the plan; nil = there is none. A plan only sets prices, so all rules apply as without one.
func (t *Table) SetPlan(now time.Time, p Plan) []Change {
	if t.plan == nil && p == nil {
		return nil
	}
	t.plan = p
	var repriced []*entry
	for _, e := range t.names {
		if t.applyPlan(e) {
			repriced = append(repriced, e)
		}
	}
	slices.SortFunc(repriced, func(a, b *entry) int { return strings.Compare(a.name, b.name) })
	return t.reviewAll(repriced, t.epoch.at(now))
}

// applyPlan prices the routes of a name, and reports whether a price has changed.
func (t *Table) applyPlan(e *entry) (changed bool) {
	for i := range e.routes {
		r := &e.routes[i]
		if p := t.planFor(e.name, r); p != r.planned {
			r.planned, changed = p, true
		}
	}
	return changed
}

// planFor prices a route by the tree of the first relay on it that has one. It reads the hops that the neighbour has
// its height from, because those do not depend on who pulls.
func (t *Table) planFor(name string, r *received) planned {
	if t.plan == nil || r.relays() < 1 {
		return planned{}
	}
	hops := r.cheapestHops()
	for _, id := range hops[1:] {
		b, ok := t.plan(name, id)
		switch {
		case !ok:
		case b.Parent != 0 && b.Parent == r.link.ID:
			return planned{parent: true}
		default:
			return planned{detour: b.Detour}
		}
	}
	return planned{}
}

// price returns that of the route's last link. A session that is being replaced keeps its highest price in any tree.
func (r *received) price() uint64 {
	price := r.link.price()
	if r.planned.parent && price < MaxCost {
		return plannedPrice
	}
	return add(price, uint64(r.planned.detour))
}

// priceFrom returns whose price that is.
func (r *received) priceFrom() string {
	switch {
	case r.planned.parent:
		return "tree"
	case r.planned.detour > 0:
		return "detour"
	}
	return r.link.priceFrom()
}
