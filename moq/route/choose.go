package route

// choose selects the route to pull from.
func (t *Table) choose(e *entry, now instant) {
	e.waiting = 0
	current := e.current()
	eligible := e.eligible(current, now)
	best := e.best(eligible)
	switch {
	case best == nil:
		e.lose(now)
	case !e.carry.on():
		e.serve(best)
	case current == nil || e.presence(current) > e.presence(best):
		t.failOver(e, current, t.fallback(e, best, eligible), now)
	default:
		t.improve(e, current, eligible, now)
	}
	e.why = t.why(e)
	if current = e.current(); current != nil && current.chain.publisher() != e.loyalty.publisher {
		e.loyalty = loyalty{publisher: current.chain.publisher(), least: e.trouble(current)}
	}
}

// fallback returns the route to use when the source of a carried name no longer serves: the best
// one, but preferably one that cannot create a loop.
func (t *Table) fallback(e *entry, best *received, eligible func(*received) bool) *received {
	safe := e.best(func(r *received) bool { return eligible(r) && e.presence(r) == e.presence(best) && !t.guarded(e, r) })
	if safe == nil {
		return best
	}
	return safe
}

// failOver leaves a source that no longer serves. It does so immediately, unless the source still
// exists and we have switched too often. In that case other relays cause the changes, and a poor
// source is better than making them continue.
func (t *Table) failOver(e *entry, current, to *received, now instant) {
	if current != nil && e.presence(current) == downstream && e.moves.flapping(now, to.neighbour()) {
		e.moveWhenSettled(current, to, now)
		return
	}
	e.replace(to, now)
	if current != nil {
		e.moves.failovers++
	}
}

// lose is called when no route is left.
func (e *entry) lose(now instant) {
	if e.serving.chain != nil {
		e.startHoldDown(now)
	}
	e.serving = source{}
}

// replace switches a carried name to another source.
func (e *entry) replace(best *received, now instant) {
	e.leave(now)
	e.serve(best)
}

// improve looks for something better than a source that works and is in use.
func (t *Table) improve(e *entry, current *received, eligible func(*received) bool, now instant) {
	better := e.best(func(r *received) bool { return r == current || eligible(r) && !t.guarded(e, r) })
	_, why := e.compare(better, current)
	switch {
	case better == current:
		e.serve(current) // its hop list may have changed
	case why == Newest: // the publisher is back, or a connection was replaced
		e.replace(better, now)
	default:
		e.moveWhenSettled(current, better, now)
	}
}

// moveWhenSettled switches to a better source once the last such change has settled.
func (e *entry) moveWhenSettled(current, better *received, now instant) {
	to := better.neighbour()
	if ready := e.moves.ready(now, to); ready > now {
		e.waiting = sooner(e.waiting, ready)
		e.serve(current)
		return
	}
	e.replace(better, now)
	e.moves.priced(now, to)
}

// leave records that a carried name leaves its source.
func (e *entry) leave(now instant) {
	if e.moves == nil {
		e.moves = new(moves)
	}
	if e.serving.chain != nil {
		e.moves.leave(now, e.serving.neighbour, e.works() && now < max(e.moves.chosenAt, e.carry.since).add(dwellShortest))
	}
	e.moves.chosenAt = now
}

// works reports whether the serving route would continue to deliver.
func (e *entry) works() bool {
	c := e.current()
	if c == nil {
		return false
	}
	p := e.presence(c)
	return p == there || p == downstream
}

// why returns the rule that decided between the serving route and the second best.
func (t *Table) why(e *entry) Reason {
	current := e.current()
	if current == nil {
		return Only
	}
	second := e.best(func(r *received) bool { return r != current })
	if second == nil {
		return Only
	}
	return t.between(e, current, second)
}

// between returns the rule that decided for the serving route and against another one.
func (t *Table) between(e *entry, current, other *received) Reason {
	order, why := e.compare(current, other)
	switch {
	case order < 0:
		return why
	case t.guarded(e, other):
		return Guarded
	}
	return Dwelling
}
