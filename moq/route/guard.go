package route

import (
	"slices"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// guarded reports whether a relay that carries the name must not leave a working source for r.
//
// A relay that carries a name offers it below its real price, since it already pays for the data.
// Two such relays could each find the other's offer cheaper than their own source. Both would
// switch, and the name would go in a circle. So we follow a discount only if that cannot close a
// loop: to a relay whose own route, without discounts, is cheaper than our best alternative, or
// equally expensive if that relay ranks below us by hash. Of two relays that pay the same, only one
// switches.
func (t *Table) guarded(e *entry, r *received) bool {
	switch {
	case r.relays() < 1: // the publisher itself
		return false
	case r.link.WireCost == CostOne: // the price does not tell what it pays, so all relays on the way have to rank below us
		return r.warm == 0 && !t.above(e.name, r.chain.hops[r.head():])
	case r.link.WireCost == CostNone, r.warm >= r.cold:
		return false
	}
	switch own := e.alternative(r); {
	case r.cold < own:
		return false
	case r.cold == own:
		return !t.above(e.name, r.chain.hops[len(r.chain.hops)-1:])
	}
	return true
}

// alternative returns the lowest cold cost among usable routes that do not lead through the
// neighbour of r; MaxCost if there is none.
func (e *entry) alternative(r *received) uint64 {
	lowest := uint64(MaxCost)
	for i := range e.routes {
		other := &e.routes[i]
		if other == r || other.through(r.link.ID) || !e.usable(other) {
			continue
		}
		_, cold := other.cost()
		lowest = min(lowest, cold)
	}
	return lowest
}

// above reports whether all these relays rank below us for this name. Unknown relays do not.
func (t *Table) above(name string, relays []uint64) bool {
	own := wire.RouteHash(name, []uint64{t.cfg.Self})
	return !slices.ContainsFunc(relays, func(id uint64) bool {
		return id == 0 || wire.RouteHash(name, []uint64{id}) >= own
	})
}
