package route

// A change of a link concerns all of its names, which may be 100,000. With Config.Batch a call
// reviews only that many, and the rest waits in Table.backlog. The link itself changes at once. A
// name that waits keeps its former choice, as if the news had not arrived yet.

// Backlog returns how many names wait for [Table.Advance] after a change of a link.
func (t *Table) Backlog() int { return len(t.backlog) }

// reviewAll reviews names whose routes have changed. Beyond a batch they are left to Advance.
func (t *Table) reviewAll(names []*entry, at instant) []Change {
	if t.cfg.Batch == 0 || len(names) <= t.cfg.Batch {
		var changes []Change
		for _, e := range names {
			changes = t.reviewKnown(changes, e, at)
		}
		return sorted(changes)
	}
	// The backlog is taken from its end, so names that have readers go last.
	for _, carried := range []bool{false, true} {
		for _, e := range names {
			if e.carry.on() == carried && (carried || !e.queued) {
				e.queued, t.backlog = true, append(t.backlog, e)
			}
		}
	}
	return sorted(t.reviewBacklog(nil, at))
}

// reviewBacklog reviews a batch of the names that wait.
func (t *Table) reviewBacklog(changes []Change, at instant) []Change {
	rest := max(len(t.backlog)-t.cfg.Batch, 0)
	for _, e := range t.backlog[rest:] {
		e.queued = false
		changes = t.reviewKnown(changes, e, at)
	}
	clear(t.backlog[rest:])
	if t.backlog = t.backlog[:rest]; rest == 0 {
		t.backlog = nil
	}
	return changes
}

// reviewKnown reviews a name whose routes have changed, unless it has been removed since.
func (t *Table) reviewKnown(changes []Change, e *entry, at instant) []Change {
	if t.names[e.name] != e {
		return changes
	}
	return t.review(changes, e, at, true)
}
