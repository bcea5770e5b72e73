package route

import "slices"

// Serving returns the route that we pull a name from.
func (t *Table) Serving(name string) (Choice, bool) { return t.Source(name, Reader{}) }

// Source returns the route that serves a request of a reader: the serving route, or the best other
// one if that leads through the reader. If there is none, the name is unroutable.
func (t *Table) Source(name string, r Reader) (Choice, bool) {
	e := t.names[name]
	if e == nil {
		return Choice{}, false
	}
	if c := e.current(); c != nil && c.serves(r) {
		return c.choice(e.why), true
	}
	return choice(e.best(func(c *received) bool { return c.serves(r) }))
}

// Usable reports whether a reader can be served from the serving route.
func (t *Table) Usable(name string, r Reader) bool {
	e := t.names[name]
	if e == nil {
		return false
	}
	c := e.current()
	return c != nil && c.serves(r)
}

// fits reports whether there is room for our own hop.
func (t *Table) fits(r Reader, hops []uint64) bool {
	limit := t.cfg.MaxHops
	if r.MaxHops > 0 {
		limit = min(limit, r.MaxHops)
	}
	return len(hops) < limit
}

// Offer returns what a reader is told: the serving route, or the best other one if that leads
// through the reader or is too long for it. The list does not include our own hop, but has room for
// it. Changes are delayed, but not for readers on the old, the new or an intermediate route: some
// are about to create a loop, the others were told something else before.
func (t *Table) Offer(name string, r Reader) (Choice, bool) {
	c, ok := t.selectOffer(name, r)
	if c.Metrics != nil && len(c.Hops) > 0 {
		c.Metrics.Pays = PriceOf(t.sender.pays(r.ID))
	}
	return c, ok
}

func (t *Table) selectOffer(name string, r Reader) (Choice, bool) {
	e := t.names[name]
	if e == nil {
		return Choice{}, false
	}
	current := e.current()
	switch {
	case current == nil, e.withheld(current, r):
		return Choice{}, false
	case !current.serves(r):
		return t.standby(e, r)
	case r.Upstream: // what others are still told may be a forwarded route
	case r.Metrics && same(e.shown.chain, current.chain): // a height that is late misleads
	case t.delayed(e, r):
		return e.offer(e.former.view, r, Held), true
	case !e.shown.through(r.ID) && !e.skippedThrough(r.ID) && t.fits(r, e.shown.chain.hops):
		return e.offer(e.shown, r, e.shownWhy()), true
	}
	if t.fits(r, current.chain.hops) {
		return e.offer(e.present(), r, e.why), true
	}
	return t.standby(e, r)
}

// offer describes a view of the serving route for a reader.
func (e *entry) offer(v view, r Reader, why Reason) Choice {
	c := v.choice(why)
	if !r.Metrics {
		return c
	}
	c.Metrics = new(expand(v.metrics, v.cold))
	if v.warm == 0 && e.carriesBesides(r) {
		c.Metrics.Marginal, c.Metrics.Unshared, c.Metrics.Viewed = 0, 0, e.viewed.on()
	}
	return c
}

// standby returns the best other route for a reader, at its real price.
func (t *Table) standby(e *entry, r Reader) (Choice, bool) {
	best := e.best(func(c *received) bool { return c.serves(r) && t.fits(r, c.chain.hops) })
	c, ok := choice(best)
	if ok && r.Metrics {
		c.Metrics = new(e.extend(best, best))
		c.Metrics.Fallback = true
	}
	return c, ok
}

func choice(standby *received) (Choice, bool) {
	if standby == nil {
		return Choice{}, false
	}
	return standby.choice(Instead), true
}

// shownWhy returns the reason for what readers are told.
func (e *entry) shownWhy() Reason {
	if e.announceAt != 0 {
		return Held
	}
	return e.why
}

// Others returns the usable routes to other publishers than the serving one, best first. A name can
// have several publishers, and one may lack tracks that another has. Routes through peers that pull
// the name from us are left out, since those would ask us in turn.
func (t *Table) Others(name string) (list []Choice) {
	e := t.names[name]
	if e == nil {
		return nil
	}
	current := e.current()
	if current == nil {
		return nil
	}
	var others []*received
	for i := range e.routes {
		r := &e.routes[i]
		circles := slices.ContainsFunc(e.downstream, func(k *link) bool { return r.link == k || r.through(k.ID) })
		other, serving := r.choice(Only), current.choice(Only)
		differs := other.Publisher() != serving.Publisher() || other.FirstRelay() != serving.FirstRelay()
		if e.usable(r) && !r.link.gone && !circles && differs {
			others = append(others, r)
		}
	}
	slices.SortFunc(others, func(a, b *received) int { c, _ := e.compare(a, b); return c })
	for _, r := range others {
		list = append(list, r.choice(Instead))
	}
	return list
}
