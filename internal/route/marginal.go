package route

import (
	"slices"
	"time"
)

// View records whether a carried name has viewers at this relay, as opposed to other relays that pull it.
func (t *Table) View(now time.Time, name string, on bool) []Change {
	e := t.names[name]
	if e == nil || e.viewed.live == on {
		return nil
	}
	at, was := t.epoch.at(now), e.viewed.on()
	e.viewed.set(at, on)
	return t.review(nil, e, at, was != e.viewed.on())
}

// marginal returns what pulling over a feasible route costs the mesh (rule 4).
//
// The neighbour has left out the discount that we cause through it. But its route can also join the serving one at a
// relay that carries the name only for us, so from there on no more is shared than on the serving route. And a
// neighbour that we pull from never pays more than its height, whichever route it offers now.
func (e *entry) marginal(r *received) uint64 {
	warm, cold := r.cost()
	if e.byWarm || r.direct() || cold == MaxCost {
		return warm
	}
	if r.stated == nil {
		return cold
	}
	m, shared := r.stated, r.shared()
	if shared > e.serving.shared && e.carry.live && e.serving.chain != nil {
		if joinsAt := r.chain.hops[len(r.chain.hops)-1-m.Unshared]; slices.Contains(e.serving.chain.hops, joinsAt) {
			shared = e.serving.shared
		}
	}
	return min(cold-shared, r.addLink(m.Height))
}

// shared returns the part of the route's cold cost that others pay for anyway.
func (r *received) shared() uint64 {
	_, cold := r.offered()
	return cold - min(r.metrics().Marginal, cold)
}

// discounts reports whether we offer the serving route at warm cost 0.
func (e *entry) discounts(current *received) bool {
	return e.carry.on() && !e.flaps.damped() && !e.protect && current.trouble() == noTrouble
}

// carriesBesides reports whether we would carry the name without a reader.
func (e *entry) carriesBesides(r Reader) bool {
	return e.viewed.on() || slices.ContainsFunc(e.downstream, func(k *link) bool { return k.ID != r.ID })
}
