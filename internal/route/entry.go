package route

import "time"

// entry has all that is known about a name.
type entry struct {
	name         string
	routes       []received // one for each peer
	serving      source     // the source that we pull from
	lowest       *link      // of the route that we have our height from; valid while one serves
	sendPrice    sendPrice  // ours, as of the last review
	byWarm       bool       // a feasible route lacks metrics, so all are compared by their warm costs
	why          Reason     // why that one
	shown        view       // what readers are told
	skipped      []source   // sources that have served since, but no longer do; empty if readers are up to date
	announceAt   instant    // when readers are told about a change
	calmUntil    instant    // see calmTime
	former       *former    // what clients are still told; nil: the same as others
	waiting      instant    // when a better route can take over
	carry        carry
	viewed       carry   // the same for viewers at this relay
	downstream   []*link // peers that pull the name from us
	dwell        dwell
	holdDown     holdDown
	flaps        flaps
	withdrawals  []withdrawal
	forgetAt     instant // when the withdrawals end if no route is left
	silences     []silence
	retryStarved instant // see starvedFor; 0 = no route that was left is starved
	tolerated    *link   // of a route that is used although it seems outdated, see awaitCorrections; nil = none
	correctedBy  instant // when awaitCorrections gives up; 0 = it is not waiting
	loyalty      loyalty
	cause        Cause // why the last source was left
	asked        bool  // see Table.Ask
	sought       bool  // see Table.Sought
	listed       bool  // it is in Table.carried
	queued       bool  // it is in Table.backlog

	protect, viewers bool    // see Protect
	second           *link   // of the route that is pulled besides the serving one; nil: none
	rate             uint64  // bit/s; 0 = unknown
	booked           []*link // links with a capacity that have admitted it
	refusedBy        []*link // links that it is pulled over although they have not admitted it
	refused          instant // since when there have been such links; 0 = there are none
	reserved         instant // until when it stays admitted without readers; 0 = it does not

	due  instant // the earliest of all deadlines
	slot int     // position in the agenda, counted from 1
}

// source is a serving route as of the last review.
type source struct {
	peer      Peer
	neighbour neighbour
	chain     *chain // nil: no route serves
	cold      uint64
	shared    uint64 // see received.shared
}

// equal reports whether both pull the same from the same peer.
func (s source) equal(o source) bool { return s.peer == o.peer && same(s.chain, o.chain) }

// serve makes a route the source.
func (e *entry) serve(r *received) {
	_, cold := r.cost()
	e.serving = source{r.link.peer, r.neighbour(), r.chain, cold, r.shared()}
}

// serves reports whether a route is the source.
func (e *entry) serves(r *received) bool {
	return e.serving.chain != nil && e.serving.peer == r.link.peer
}

// from returns the route of a peer, or nil. It is valid until routes changes.
func (e *entry) from(p Peer) *received {
	for i := range e.routes {
		if e.routes[i].link.peer == p {
			return &e.routes[i]
		}
	}
	return nil
}

// current returns the serving route, or nil if it can no longer serve.
func (e *entry) current() *received {
	if e.serving.chain == nil {
		return nil
	}
	if r := e.from(e.serving.peer); r != nil && e.usable(r) {
		return r
	}
	return nil
}

// usable reports whether a route can serve.
func (e *entry) usable(r *received) bool { return e.state(r) == Standby }

// state returns why a route cannot be used, or Standby.
func (e *entry) state(r *received) State {
	switch {
	case r.refused != Standby:
		return r.refused
	case r.outdated && r.link != e.tolerated, e.throughWithdrawn(r):
		return Hidden
	case e.holdDown.matches(r):
		return Quarantined
	}
	return Standby
}

// best returns the preferred usable route among those for which fits returns true, or nil.
func (e *entry) best(fits func(*received) bool) (best *received) {
	for i := range e.routes {
		r := &e.routes[i]
		if !e.usable(r) || !fits(r) {
			continue
		}
		if best == nil {
			best = r
		} else if c, _ := e.compare(r, best); c < 0 {
			best = r
		}
	}
	return best
}

func anyRoute(*received) bool { return true }

// deadline returns the earliest deadline.
func (e *entry) deadline() instant {
	due := sooner(e.announceAt, e.waiting)
	due = sooner(due, e.former.wait())
	due = sooner(due, e.carry.grace)
	due = sooner(due, e.holdDown.until)
	due = sooner(due, e.viewed.grace)
	due = sooner(due, e.retryStarved)
	due = sooner(due, e.correctedBy)
	if e.flaps.damped() {
		due = sooner(due, e.flaps.ends())
	}
	for _, d := range e.withdrawals {
		due = sooner(due, d.due)
	}
	for _, d := range e.silences {
		due = sooner(due, d.until)
	}
	for i := range e.routes {
		if l := e.routes[i].link; l.gone {
			due = sooner(due, l.until)
		}
	}
	return due
}

// idle reports whether the entry can be removed.
func (e *entry) idle() bool {
	return len(e.routes) == 0 && !e.carry.live && len(e.downstream) == 0 && e.due == 0
}

// grace is how long a name counts as carried after its last subscription.
const grace = 5 * time.Second

// carry records whether a name is pulled through us.
type carry struct {
	live  bool
	since instant // when that started
	grace instant // when it ends, after the last subscription
}

func (c *carry) set(now instant, on bool) {
	switch {
	case on && c.on():
		c.live, c.grace = true, 0
	case on:
		*c = carry{live: true, since: now}
	case c.live:
		c.live, c.grace = false, now.add(grace)
	}
}

func (c *carry) expire(now instant) {
	if c.grace.past(now) {
		c.grace = 0
	}
}

// on reports whether we already pay for pulling the name.
func (c *carry) on() bool { return c.live || c.grace != 0 }
