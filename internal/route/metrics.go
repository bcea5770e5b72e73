package route

import "slices"

// Metrics are what our relays tell each other about a route, beyond the hop list and the two costs. Costs in it are
// those up to the relay that offers the route.
type Metrics struct {
	// Fallback: the relay does not use the route, and would switch to it if its source were lost.
	Fallback bool
	// Partial: the route has crossed a link without metrics, so Price, Working and Marginal are unknown.
	Partial bool

	// Price is the publisher's own: 0, or that of a standby. Working: that standby has subscribers.
	Price   uint64
	Working bool

	// Marginal is what the reader's subscription adds to the cost of the mesh. Unlike the warm cost, it has no discount
	// that exists only because this reader pulls. Unshared is how many relays at the end of the route would carry the
	// broadcast for the reader alone; 0 if there is no discount.
	Marginal uint64
	Unshared int
	// Viewed: the relay has viewers, so its discount does not depend on what other relays choose.
	Viewed bool

	// Height is the cold cost of the cheapest route that the relay knows, whichever it uses, and Free is how many links
	// of price 0 that route ends with. Cheapest is its hop list without the relay itself; nil if it is the offered one.
	Height   uint64
	Free     int
	Cheapest []uint64

	// SendPrice orders equal heights. It is that of the relay at the end of the cheapest route's last link with a price,
	// and is not set if that relay has none.
	SendPrice Price
	// Pays is the price at which the relay pulls from the reader, who derives its own send price from that. It is not set
	// for the relay's own broadcasts, nor by relays up to 0.4.0.
	Pays Price

	// Began is when the broadcast was first seen, by its publisher or that one's relay, in Unix milliseconds; 0 = unknown. It has
	// no part in routing, so the table neither keeps nor sets it.
	Began int64
	// Identity travels in the same way; nil = unknown.
	Identity *Identity
}

// Equal reports whether both say the same. Either can be nil.
func (m *Metrics) Equal(o *Metrics) bool {
	if m == nil || o == nil {
		return m == o
	}
	return m.Fallback == o.Fallback && m.Partial == o.Partial && m.Price == o.Price && m.Working == o.Working &&
		m.Marginal == o.Marginal && m.Unshared == o.Unshared && m.Viewed == o.Viewed &&
		m.Height == o.Height && m.Free == o.Free && slices.Equal(m.Cheapest, o.Cheapest) &&
		m.SendPrice == o.SendPrice && m.Pays == o.Pays && m.Began == o.Began && m.Identity.Equal(o.Identity)
}

// compact returns nil if m follows from the cold cost, as it does for most routes, and otherwise a copy.
func compact(m Metrics, cold uint64) *Metrics {
	if m.Equal(&Metrics{Marginal: cold, Height: cold}) {
		return nil
	}
	return new(m)
}

// expand undoes compact.
func expand(m *Metrics, cold uint64) Metrics {
	if m == nil {
		return Metrics{Marginal: cold, Height: cold}
	}
	return *m
}

// setMetrics stores what a peer has sent, within the bounds that the rules rely on. A height that the peer has from us
// must not come back, so it is replaced by the route's own cost, and loses every tie.
func (r *received) setMetrics(m Metrics, self uint64) {
	hops := r.chain.hops
	if self != 0 && slices.Contains(m.Cheapest, self) || len(m.Cheapest) >= maxHops {
		m.Height, m.Free, m.Cheapest, m.SendPrice = r.cold, wireHops, nil, Price{}
	}
	if m.Cheapest != nil {
		m.Cheapest = append(slices.Clip(m.Cheapest), hops[len(hops)-1])
	}
	m.Marginal, m.Height, m.Price = min(m.Marginal, r.cold), min(m.Height, r.cold), min(m.Price, MaxCost)
	m.Unshared, m.Free = min(max(m.Unshared, 0), len(hops)-1), min(max(m.Free, 0), wireHops)
	r.sendPrice = sendPriceOf(m.SendPrice)
	m.SendPrice, m.Pays, m.Began, m.Identity = Price{}, Price{}, 0, nil // they are stored elsewhere, so that most routes compact to nil
	r.hasMetrics, r.stated = true, compact(m, r.cold)
}

// metrics returns those of the route, as far as its link tells. Cheapest includes the neighbour. SendPrice and Pays
// are left out.
func (r *received) metrics() Metrics {
	warm, cold := r.offered()
	switch {
	case r.direct():
		return Metrics{Price: cold, Working: warm < cold, Marginal: warm, Height: cold}
	case r.hasMetrics:
		return expand(r.stated, cold)
	}
	return Metrics{Partial: true, Marginal: warm, Height: cold}
}

// partial is metrics().Partial, and heightCost is metrics().Height. They are needed for every route in every review.
func (r *received) partial() bool {
	return (!r.hasMetrics || r.stated != nil && r.stated.Partial) && !r.direct()
}

func (r *received) heightCost() uint64 {
	if r.stated != nil && !r.direct() {
		return r.stated.Height
	}
	_, cold := r.offered()
	return cold
}

// direct reports whether the neighbour is the publisher. A relay without metrics may only have left that out.
func (r *received) direct() bool { return r.relays() < 1 && (r.hasMetrics || !r.link.Trusted) }

// inUse reports whether the neighbour says that this is the route that it uses.
func (r *received) inUse() bool { return r.hasMetrics && !r.fallback() }

// fallback reports whether the neighbour says that it uses another route.
func (r *received) fallback() bool { return r.stated != nil && r.stated.Fallback }

// extend returns the metrics that we announce with route r, without a discount of our own. Our height is that over
// lowest.
func (e *entry) extend(r, lowest *received) Metrics {
	_, cold := r.cost()
	theirs, own := r.metrics(), e.heightOver(lowest, 0)
	m := Metrics{
		Partial: theirs.Partial, Price: theirs.Price, Working: e.working(r),
		Marginal: r.addLink(theirs.Marginal), Height: own.cost, Free: own.free, SendPrice: own.sendPrice.price(),
	}
	if m.Marginal < cold {
		m.Unshared = theirs.Unshared + 1
	}
	if cheapest := lowest.cheapestHops(); !slices.Equal(cheapest, r.chain.hops) {
		m.Cheapest = cheapest
	}
	return m
}
