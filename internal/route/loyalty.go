package route

import "time"

const (
	// standbyDelay is how long the routes to a publisher have to be down before another one takes over. Viewers
	// notice that change, so a false alarm must not cause it.
	standbyDelay = 700 * time.Millisecond
	// Outages add up unless outageGap lies between them. A narrow link answers now and then, and a relay that tries
	// another route needs a moment to find it just as bad.
	outageGap = 1500 * time.Millisecond
	// probation is how long a publisher gets no loyalty after it has taken over from a standby. Only media shows
	// whether its uplink is wide enough.
	probation = 10 * time.Second
)

// loyalty keeps a carried name with its publisher while the routes there are in trouble.
type loyalty struct {
	publisher uint64
	least     trouble // of its serving routes so far; more than that is not part of its price
	until     instant // when the publisher is given up, if the outage continues; 0 = there has been none
	upSince   instant // when the last outage ended; 0 = it has not
	price     uint64  // the publisher's own
	from      instant // when its probation ends; 0 = it has had none
}

// note records the trouble of the serving route.
func (l *loyalty) note(worst trouble, now instant) {
	l.least = min(l.least, worst)
	switch {
	case worst < troubleDown:
		l.upSince = sooner(l.upSince, now)
	case l.until == 0 || l.upSince != 0 && l.upSince.add(outageGap).past(now):
		l.until, l.upSince = now.add(standbyDelay), 0
	case l.upSince != 0:
		l.until, l.upSince = l.until+now-l.upSince, 0
	}
}

// ends returns when the publisher is given up; 0 = its route is not down.
func (l *loyalty) ends() instant {
	if l.upSince != 0 {
		return 0
	}
	return l.until
}

// eligible returns which routes can replace the current one, which can be nil.
func (e *entry) eligible(current *received, now instant) func(*received) bool {
	if current == nil || current.chain.publisher() != e.loyalty.publisher {
		return anyRoute
	}
	l, publisher, worst := &e.loyalty, current.chain.publisher(), e.trouble(current)
	l.note(worst, now)
	over := l.ends().past(now) || now < l.from && worst >= troubleSuspect
	idle := !e.carry.on() || !e.carry.live && current.fallback() // only a subscription makes the neighbour switch to that
	if p := current.presence; worst == l.least || over || idle || p != there && p != suspect && p != down {
		return anyRoute
	}
	e.waiting = l.ends()
	return func(r *received) bool { return r.chain.publisher() == publisher }
}

// followPublisher updates the loyalty after a route was chosen.
func (e *entry) followPublisher(current *received, now instant) {
	if current.chain.publisher() != e.loyalty.publisher {
		e.avoidNarrow(now)
		next := loyalty{publisher: current.chain.publisher(), least: troubleDown, price: current.metrics().Price}
		if next.price < e.loyalty.price && !current.partial() {
			next.from = now.add(probation)
		}
		e.loyalty = next
	}
	e.loyalty.note(e.trouble(current), now)
}

// avoidNarrow marks the uplink of a publisher as slow if that was given up again during its probation. A narrow uplink
// passes its probes as soon as it carries nothing, and each attempt to return would freeze all viewers.
func (e *entry) avoidNarrow(now instant) {
	for i := range e.routes {
		r := &e.routes[i]
		narrow := now < e.loyalty.from && r.link.Health == Suspect
		if narrow && r.direct() && r.chain.publisher() == e.loyalty.publisher && !e.avoided(r, tooSlow) {
			e.avoid(r.neighbour(), tooSlow, now)
		}
	}
}
