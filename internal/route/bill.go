package route

import "iter"

// Bill compares what a relay pays for a name that it carries with what it could pay. Surcharges are left out.
type Bill struct {
	// Paid is the cost of the serving route, less what it shares with others if the neighbour is no further from the
	// publisher than Cheapest.
	Paid uint64
	// Cheapest is the cold cost of the cheapest route that is known, healthy or not, or Paid if that is less.
	Cheapest uint64
}

// Bill returns that of a name; ok is false unless it is pulled.
func (t *Table) Bill(name string) (b Bill, ok bool) {
	if e := t.names[name]; e != nil {
		return e.bill()
	}
	return Bill{}, false
}

// Bills returns those of all names that are pulled, in no particular order.
func (t *Table) Bills() iter.Seq[Bill] {
	return func(yield func(Bill) bool) {
		for e := range t.carried {
			if b, ok := e.bill(); ok && !yield(b) {
				return
			}
		}
	}
}

func (e *entry) bill() (b Bill, ok bool) {
	current := e.current()
	if current == nil || !e.carry.live || e.serving.cold == MaxCost {
		return Bill{}, false
	}
	m := current.metrics()
	_, cold := current.cost()
	b = Bill{Paid: withoutSurcharges(cold), Cheapest: MaxCost}
	for i := range e.routes {
		r := &e.routes[i]
		// An idle standby is no alternative to one of its price that works.
		rival := r.chain.publisher() != current.chain.publisher() && m.Price > 0 &&
			withoutSurcharges(r.metrics().Price) >= m.Price
		_, cost := r.cost()
		known := cost < MaxCost && (r == current || r.hasMetrics || r.link.WireCost == CostTwo)
		if known && e.usable(r) && !r.link.gone && !rival {
			b.Cheapest = min(b.Cheapest, withoutSurcharges(cost))
		}
	}
	if !current.direct() && withoutSurcharges(m.Height) <= b.Cheapest {
		b.Paid = withoutSurcharges(cold - current.shared())
	}
	b.Cheapest = min(b.Cheapest, b.Paid)
	return b, true
}
