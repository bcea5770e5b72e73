package route

import (
	"slices"
	"time"
)

// How long changes are delayed, since others often follow. When a broadcast ends, relays fall back
// to each other's routes, which are about to end as well and get more expensive each time. The
// shorter each of them is delayed, the sooner that is over.
const (
	announceDelay      = 300 * time.Millisecond // a higher price, or another route that is not more expensive
	announceDelayWorse = 20 * time.Millisecond  // another route that is more expensive
)

// calmTime is how long after the loss of its link an idle name announces no further route of the same price. If the relay
// behind that link has died, its other neighbours notice at other times, and the name moves on from one to the next.
// A dearer route is not held back, or two relays could keep a dead name alive for each other.
const calmTime = 8 * time.Second

// view is the serving route as readers see it. The route itself may have ended.
type view struct {
	peer       Peer
	via        uint64 // the neighbour's id
	chain      *chain // nil: there is no route
	warm, cold uint64
	metrics    *Metrics // without our discount, see compact
	gone       bool     // the connection is lost
}

// through reports whether the route leads through a relay.
func (s *view) through(id uint64) bool { return through(s.via, s.chain.hops, id) }

// equal reports whether readers see a difference.
func (s view) equal(o view) bool {
	return s.warm == o.warm && s.cold == o.cold && same(s.chain, o.chain)
}

// choice describes the route for callers.
func (s *view) choice(why Reason) Choice {
	return Choice{Peer: s.peer, Hops: s.chain.hops, Warm: s.warm, Cold: s.cold, Lingering: s.gone, Reason: why}
}

// present returns the serving route as it is now.
func (e *entry) present() view {
	r := e.current()
	if r == nil {
		return view{}
	}
	warm, cold := r.cost()
	if e.discounts(r) {
		warm = 0
	}
	metrics := compact(e.extend(r, e.from(e.lowest.peer)), cold)
	return view{r.link.peer, r.link.ID, r.chain, warm, cold, metrics, r.link.gone}
}

// urgent reports whether the change from another view makes readers switch.
func (s *view) urgent(from *view) bool {
	return troubleIn(s.cold) != troubleIn(from.cold) || s.chain.publisher() != from.chain.publisher()
}

// show updates what readers see. New names, ends, lower prices, surcharges and other publishers are shown immediately,
// everything else after a delay.
func (e *entry) show(now instant) {
	if e.needed() && e.calmUntil != 0 {
		e.calmUntil, e.announceAt = 0, min(e.announceAt, max(now, e.correctedBy))
	}
	actual := e.present()
	if e.calmUntil != 0 && e.announceAt == e.calmUntil && actual.cold > e.shown.cold {
		e.announceAt = min(e.announceAt, max(now.add(announceDelayWorse), e.correctedBy))
	}
	seen := actual
	if e.shown.chain != nil && actual.chain != nil && !e.announceAt.past(now) && !actual.urgent(&e.shown) {
		seen = e.shown
		if same(seen.chain, actual.chain) {
			seen = actual
			seen.warm, seen.cold = min(actual.warm, e.shown.warm), min(actual.cold, e.shown.cold)
		}
	}
	if seen.chain != nil && e.shown.chain != nil && !same(seen.chain, e.shown.chain) && e.mixed() {
		e.flaps.change(now)
		actual = e.present() // the discount may have ended
	}
	before := e.shown
	e.shown = seen
	e.delayClients(before, now)
	switch {
	case seen.equal(actual):
		e.announceAt, e.skipped = 0, nil
	case e.announceAt == 0:
		e.announceAt = now.add(announceDelay)
		if actual.cold > seen.cold && !same(actual.chain, seen.chain) {
			e.announceAt = now.add(announceDelayWorse)
		} else if actual.cold == seen.cold {
			e.announceAt = max(e.announceAt, e.calmUntil)
		}
	}
}

// maxSkipped is how many intermediate sources are remembered; the first are dropped.
const maxSkipped = 8

// skip remembers a source that was replaced before readers were told.
func (e *entry) skip(s source) {
	if e.announceAt == 0 || s.chain == nil || same(s.chain, e.shown.chain) {
		return
	}
	if len(e.skipped) == maxSkipped {
		e.skipped = slices.Delete(e.skipped, 0, 1)
	}
	e.skipped = append(e.skipped, s)
}

// skippedThrough reports whether one of them led through a relay, which was told something else at
// that time.
func (e *entry) skippedThrough(id uint64) bool {
	return slices.ContainsFunc(e.skipped, func(s source) bool { return through(s.neighbour.id, s.chain.hops, id) })
}
