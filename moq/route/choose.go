package route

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
	if best != current && t.mayMove(e, current, best, now) {
		current = best
		e.serve(best)
		if best != e.firstFeasible(e.order) { // our own share has moved with us
			e.waiting = sooner(e.waiting, now.add(dwellShortest))
		}
	}
	if current.grade > uphill || current.heightOver(t.cfg.Self) == e.from(e.lowest.peer).heightOver(t.cfg.Self) {
		e.lowest = current.link
	}
	e.why = e.reason(current)
	if current.chain.publisher() != e.loyalty.publisher {
		e.loyalty = loyalty{publisher: current.chain.publisher(), least: e.trouble(current)}
	}
}

// mayMove reports whether to leave the current source, which can be nil, for a better one now. One that fails or is no
// longer downhill is left at once. Other moves of a carried name are optional, and wait for the last one to settle.
func (t *Table) mayMove(e *entry, current, best *received, now instant) bool {
	if current == nil || !e.carry.on() || current.presence > best.presence {
		return true
	}
	if _, why := e.compare(best, current); why == Newest { // the publisher is back, or a connection was replaced
		return true
	}
	if current.link.Leaving && best.leaving() { // it serves only those who already pull from it
		return false
	}
	if current.hasMetrics && !current.inUse() { // the neighbour may be on our fallback as well
		return true
	}
	if best.presence == down && best.chain.publisher() != current.chain.publisher() { // it would gain nothing
		return false
	}
	if current.grade == uphill && !current.partial() && !best.partial() {
		return true
	}
	_, cold := best.cost()
	cheaper := cold < e.serving.cold && best.chain.publisher() == current.chain.publisher()
	if ready := e.dwell.ready(e.name, t.cfg.Self, cheaper); ready > now {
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
