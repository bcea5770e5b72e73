package route

import (
	"cmp"
	"math"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// height orders the relays of a mesh for one name. It grows with every link and does not depend on viewers.
//
// Relays that pay the same are ordered by the send price and then the hash of their gateway: the relay at the end of the
// last link that has a price. So a site whose links are free has one lowest relay, and the others follow by their distance
// from it.
type height struct {
	cost      uint64    // of the cheapest route, cold
	sendPrice sendPrice // of the gateway
	gateway   uint64    // 0 = unknown
	free      int       // links since the gateway
	relay     uint64
}

// compare is negative if h is lower.
func (h height) compare(name string, o height) int {
	switch {
	case h.cost != o.cost:
		return cmp.Compare(h.cost, o.cost)
	case h.sendPrice != o.sendPrice:
		return h.sendPrice.compare(o.sendPrice)
	case h.gateway != o.gateway:
		return cmp.Compare(hashOf(name, h.gateway), hashOf(name, o.gateway))
	case h.free != o.free || h.relay == o.relay:
		return cmp.Compare(h.free, o.free)
	}
	return cmp.Compare(hashOf(name, h.relay), hashOf(name, o.relay))
}

// hashOf orders hop ids differently for each name. Unknown ones come last.
func hashOf(name string, id uint64) uint64 {
	if id == 0 {
		return math.MaxUint64
	}
	return wire.RouteHash(name, []uint64{id})
}

// cheapestHops returns the hop list that the neighbour has its height from.
func (r *received) cheapestHops() []uint64 {
	if hops := r.metrics().Cheapest; hops != nil {
		return hops
	}
	return r.chain.hops
}

// height returns that of the neighbour.
func (r *received) height() height {
	m, hops := r.metrics(), r.cheapestHops()
	h := height{cost: m.Height, sendPrice: r.sendPrice, free: m.Free}
	if last := len(hops) - 1; m.Free <= last {
		h.gateway, h.relay = hops[last-m.Free], hops[last]
	}
	return h
}

// costOver returns the cost in heightOver. Unlike the route's own, it remains a sum when a relay on it is leaving.
func (r *received) costOver() uint64 { return add(r.heightCost(), r.linkCost()) }

// heightOver returns the height that a route gives to us, whose id is self.
func (e *entry) heightOver(r *received, self uint64) height {
	cost := r.costOver()
	if cost > r.heightCost() || r.direct() {
		return height{cost: cost, sendPrice: e.sendPrice, gateway: self, relay: self}
	}
	h := r.height()
	return height{cost: cost, sendPrice: h.sendPrice, gateway: h.gateway, free: h.free + 1, relay: self}
}
