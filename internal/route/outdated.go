package route

import (
	"slices"
	"time"
)

// A neighbour tells us itself which route it uses. Another route that leads through that neighbour by other hops is
// outdated, however late its correction comes (Pei et al., "Improving BGP Convergence Through Consistency Assertions",
// 2002). Without this rule, relays that have lost the publisher's relay would try every order of each other.

// contradicts reports whether the neighbour of r is on another route, but uses other hops than that one says. A fallback
// proves that too, unless it is a broadcast of the neighbour's own clients: upstream links are offered nothing else.
func (r *received) contradicts(other *received) bool {
	id := r.link.ID
	telling := r.hasMetrics && r.refused == Standby && (!r.fallback() || r.relays() > 1)
	return telling && id != 0 && id != other.link.ID &&
		slices.Contains(other.chain.hops, id) && (!other.chain.continues(r.chain) || r.knowsOfFullLink(other))
}

// knowsOfFullLink reports whether r has the surcharge of a full link, which has not yet reached a longer route over the same hops.
func (r *received) knowsOfFullLink(longer *received) bool {
	complete := !r.fallback() && longer.hasMetrics && !longer.partial()
	return complete && r.upstreamTrouble() == troubleFull && longer.upstreamTrouble() == noTrouble
}

// compareWithOthers is called after the route of a link was added or has changed.
func (e *entry) compareWithOthers(k *link) {
	r := e.from(k.peer)
	e.findContradiction(r)
	for i := range e.routes {
		switch other := &e.routes[i]; {
		case r.contradicts(other):
			other.contradictedBy = k
		case other.contradictedBy == k:
			e.findContradiction(other)
		}
	}
}

// forgetContradictions is called after the route of a link was removed.
func (e *entry) forgetContradictions(k *link) {
	for i := range e.routes {
		if r := &e.routes[i]; r.contradictedBy == k {
			e.findContradiction(r)
		}
	}
}

func (e *entry) findContradiction(r *received) {
	r.contradictedBy = nil
	for i := range e.routes {
		if witness := &e.routes[i]; witness.contradicts(r) {
			r.contradictedBy = witness.link
		}
	}
}

// contradicted reports whether a route is outdated for certain. News over a link that is not healthy can be old itself.
func (r *received) contradicted() bool {
	k := r.contradictedBy
	return k != nil && !k.gone && k.Health == Healthy
}

// correctionTime is how long a name keeps its last routes although they seem outdated. While several relays move at once,
// what each has last said can contradict all the others for a moment.
const correctionTime = time.Second

// awaitCorrections lets a name that is about to lose its last route use one that seems outdated, and keeps that from its
// readers. It reports whether the route that is tolerated has changed.
func (e *entry) awaitCorrections(now instant) (changed bool) {
	before := e.tolerated
	e.tolerated = nil
	if e.serving.chain != nil && !e.correctedBy.past(now) && !e.hasUsableRoute() {
		e.tolerateOne()
	}
	if e.tolerated == nil {
		e.correctedBy = 0
	} else {
		e.correctedBy = sooner(e.correctedBy, now.add(correctionTime))
		e.announceAt = e.correctedBy
	}
	return e.tolerated != before
}

// extendTolerance is called while media flows, which proves that the source is no leftover. The neighbour that contradicts it
// may be behind an idle link that has died, and its correction would then never come.
func (e *entry) extendTolerance(now instant) {
	if e.tolerated != nil && e.tolerated.peer == e.serving.peer {
		e.correctedBy = now.add(correctionTime)
	}
}

// tolerateOne picks a route that has no other fault than seeming outdated. It prefers the source, because each move
// would have to be announced to the relays on both routes.
func (e *entry) tolerateOne() {
	var picked *link
	for i := range e.routes {
		r := &e.routes[i]
		e.tolerated = r.link
		if e.usable(r) && (picked == nil || e.serves(r)) {
			picked = r.link
		}
	}
	e.tolerated = picked
}

func (e *entry) hasUsableRoute() bool {
	for i := range e.routes {
		if e.usable(&e.routes[i]) {
			return true
		}
	}
	return false
}

// markOutdated hides the contradicted routes, and reports whether that has changed.
func (e *entry) markOutdated() (changed bool) {
	for i := range e.routes {
		r := &e.routes[i]
		outdated := r.contradicted() && !e.followsWitness(r) && !e.escapesOutage(r)
		changed = changed || outdated != r.outdated
		r.outdated = outdated
	}
	return changed
}

// followsWitness reports whether a contradicted route is the source of a carried name, and the relay that contradicts it has
// merely moved to another route that works. The media then keeps flowing, and the new hop list follows in a moment.
func (e *entry) followsWitness(r *received) bool {
	if !e.carry.on() || !e.serves(r) {
		return false
	}
	witness := e.from(r.contradictedBy.peer)
	return !witness.contradicted() && !e.throughWithdrawn(witness)
}

// escapesOutage reports whether a contradicted route of a carried name leads to a standby, while all routes that nobody
// contradicts are down. Its witness may be behind an idle link that has died unnoticed. The answer must not depend on
// which route serves, or taking this one would hide it again.
func (e *entry) escapesOutage(r *received) (escapes bool) {
	if !e.carry.on() || r.trouble() == troubleDown {
		return false
	}
	for i := range e.routes {
		other := &e.routes[i]
		if other.refused != Standby || other.contradicted() {
			continue
		}
		if other.trouble() != troubleDown || other.chain.publisher() == r.chain.publisher() {
			return false
		}
		escapes = true
	}
	return escapes
}
