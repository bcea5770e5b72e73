package route

import "slices"

// choose selects the route to pull from.
func (t *Table) choose(e *entry, now instant) {
	e.waiting = 0
	e.notePresence()
	current := e.current()
	if current != nil {
		e.serve(current) // its hop list or costs may have changed
	}
	t.gradeRoutes(e, e.eligible(current, now))
	best := e.firstFeasible(e.order)
	if best == nil {
		e.lose(now)
		e.why = Only
		return
	}
	e.dwell.better = sooner(e.dwell.better, now)
	if best != current && t.mayMove(e, current, best, now) {
		current = best
		e.serve(best)
		if best != e.firstFeasible(e.order) { // our own share has moved with us
			e.waiting = sooner(e.waiting, now.add(dwellShortest))
		}
	}
	if current == best {
		e.dwell.better = 0
	}
	if current.grade > uphill {
		e.lowest = current.link
	}
	e.why = e.reason(current)
	e.followPublisher(current, now)
}

// urgency is how soon a source is left for a better one.
type urgency uint8

const (
	moveNow        urgency = iota
	moveAfterDwell         // the move is optional, and waits for the last one to settle
	stay                   // until something else changes
)

// urgency judges a move from the current source, which can be nil. The first case that applies decides.
func (e *entry) urgency(current, best *received) urgency {
	if current == nil || !e.carry.on() {
		return moveNow
	}
	_, why := e.compare(best, current)
	samePublisher := best.chain.publisher() == current.chain.publisher()
	unproven := samePublisher && !best.partial() && e.stillFeeds(best)
	switch {
	case current.presence == leaving && unproven: // it still delivers, and would not take us back
		return stay
	case current.presence > best.presence: // the source fails
		return moveNow
	case why == Newest: // the publisher is back, or a connection was replaced
		return moveNow
	case current.link.Leaving && best.leaving(): // it serves only those who already pull from it
		return stay
	case current.fallback(): // the neighbour may be on our fallback as well
		return moveNow
	case best.presence == down && !samePublisher: // it would gain nothing
		return stay
	case best.presence == down && current.link.Health != Down: // relays upstream need our subscriptions to notice the fault
		return stay
	case unproven:
		return stay
	case current.grade == uphill && !current.partial() && !best.partial():
		return moveNow
	}
	return moveAfterDwell
}

// stillFeeds reports whether a relay on a route has not finished its hand-over away from us. It would send our own frames
// back, and we would give up the only feed that is known to work. Second routes look the same, and do not end.
func (e *entry) stillFeeds(r *received) bool {
	return !e.protect && r.presence < down && slices.ContainsFunc(e.downstream, func(k *link) bool { return r.through(k.ID) })
}

// mayMove reports whether to leave the current source, which can be nil, for a better one now.
func (t *Table) mayMove(e *entry, current, best *received, now instant) bool {
	if u := e.urgency(current, best); u != moveAfterDwell {
		return u == moveNow
	}
	_, cold := best.cost()
	samePublisher := best.chain.publisher() == current.chain.publisher()
	cheaper := samePublisher && cold < e.serving.cold
	ready := e.dwell.ready(e.name, t.cfg.Self, cheaper)
	if samePublisher && !cheaper {
		ready = max(ready, e.dwell.confirmed())
	}
	if ready > now {
		e.waiting = sooner(e.waiting, ready)
		return false
	}
	e.dwell.moved(now)
	return true
}

// lose is called when no route is left.
func (e *entry) lose(now instant) {
	if e.serving.chain != nil {
		e.startHoldDown(now)
	}
	e.serving = source{}
}

// reason returns the rule that decided between the serving route and the second best.
func (e *entry) reason(current *received) Reason {
	second := e.best(func(r *received) bool { return r != current })
	if second == nil {
		return Only
	}
	return e.between(current, second)
}

// between returns the rule that decided for the serving route and against another one.
func (e *entry) between(current, other *received) Reason {
	order, why := e.compare(current, other)
	switch {
	case order > 0:
		return Dwelling
	case why == Guarded:
		return e.gradeReason(current, other, order)
	}
	return why
}
