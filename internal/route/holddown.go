package route

import (
	"slices"
	"time"
)

// holdDownTime is how long relays may still announce a route that has been withdrawn: the time for
// the withdrawal to reach all of them.
const holdDownTime = 2 * time.Second

// holdDown remembers the route that has ended. Until the time is over, a worse route to the same
// publisher is considered a leftover of it.
type holdDown struct {
	publisher uint64
	cold      uint64
	hops      int
	until     instant // 0 = no hold-down
}

// startHoldDown remembers the last source, or the better one that it replaced a moment ago, because
// the last one may itself have been a leftover. It compares cold costs: a discount on the old route
// would make every valid successor look worse.
func (e *entry) startHoldDown(now instant) {
	publisher := e.serving.chain.publisher()
	e.holdDown = holdDown{}
	if publisher == 0 {
		return
	}
	e.holdDown = holdDown{publisher: publisher, cold: e.serving.cold, hops: len(e.serving.chain.hops), until: now.add(holdDownTime)}
	e.holdDown.lower(&e.shown)
	if e.former != nil {
		e.holdDown.lower(&e.former.view)
	}
}

// lower uses s instead if it leads to the same publisher and is better.
func (g *holdDown) lower(s *view) {
	if s.chain == nil || s.chain.publisher() != g.publisher {
		return
	}
	if n := len(s.chain.hops); s.cold < g.cold || s.cold == g.cold && n < g.hops {
		g.cold, g.hops = s.cold, n
	}
}

// matches reports whether r is held down. Routes that no relay has forwarded never are, since they
// come from the publisher.
func (g *holdDown) matches(r *received) bool {
	if g.until == 0 || r.link.Watched || !r.forwarded() || r.chain.publisher() != g.publisher {
		return false
	}
	_, cold := r.cost()
	return cold > g.cold || cold == g.cold && len(r.chain.hops) > g.hops
}

func (g *holdDown) expire(now instant) bool {
	if !g.until.past(now) {
		return false
	}
	*g = holdDown{}
	return true
}

// maxWithdrawals is how many relays are remembered that have withdrawn a name. Beyond that the
// oldest that hides nothing is forgotten, and routes through it may be used.
const maxWithdrawals = 64

// longestWithdrawal limits a withdrawal, in case we have had to refuse the relay's next announcement.
const longestWithdrawal = 10 * time.Minute

// withdrawal is a relay that has withdrawn the name. Other routes through it are about to end, too.
//
// It hides them for the hold-down time. Relays that are short of CPU time pass it on later than that, and if their
// leftovers were used and announced, that work would make them later still. So it lasts until the relay announces the name
// again, if we are certain to hear of that.
type withdrawal struct {
	relay     uint64
	publisher uint64
	link      *link  // the connection on which the relay would announce the name again; nil if that is not certain
	spared    *chain // the hop list of a route that is not hidden; nil = none

	began    instant
	due      instant // when to check whether it still holds
	extended bool    // the hold-down time is over, and it hides only routes to the same publisher
}

// hides reports whether a route must not be used because of the withdrawal.
func (d *withdrawal) hides(r *received) bool {
	return r.through(d.relay) && !same(r.chain, d.spared) && (!d.extended || r.chain.publisher() == d.publisher)
}

func (e *entry) hidesAny(d *withdrawal) bool {
	return slices.ContainsFunc(e.routes, func(r received) bool { return d.hides(&r) })
}

// lasts reports whether a withdrawal holds beyond its hold-down time.
func (e *entry) lasts(d *withdrawal, now instant) bool {
	heard := d.link != nil && !d.link.gone && d.link.Health == Healthy
	return heard && (len(e.routes) > 0 || now < e.forgetAt) && !d.began.add(longestWithdrawal).past(now)
}

// noteWithdrawal hides routes through a relay. It spares the source if that does not continue the withdrawn hop list:
// a congested link can answer its probes and still deliver a withdrawal seconds late, when the relay has found another
// route. If the source is a leftover after all, its own withdrawal follows.
func (e *entry) noteWithdrawal(withdrawn *received, now instant) {
	d := withdrawal{relay: withdrawn.link.ID, publisher: withdrawn.chain.publisher(), began: now, due: now.add(holdDownTime)}
	if withdrawn.hasMetrics { // other implementations may withdraw a route that they still use
		d.link = withdrawn.link
	}
	if source := e.current(); source != nil && !source.chain.continues(withdrawn.chain) {
		d.spared = source.chain
	}
	e.dropWithdrawal(d.relay)
	if len(e.withdrawals) == maxWithdrawals {
		oldest := max(0, slices.IndexFunc(e.withdrawals, func(old withdrawal) bool { return !e.hidesAny(&old) }))
		e.withdrawals = slices.Delete(e.withdrawals, oldest, oldest+1)
	}
	e.withdrawals = append(e.withdrawals, d)
	if len(e.routes) == 0 { // leftovers can be as late as the withdrawals were
		e.forgetAt = now + (now - e.withdrawals[0].began)
	}
}

// dropWithdrawal is called when the relay announces the name again.
func (e *entry) dropWithdrawal(relay uint64) {
	e.withdrawals = slices.DeleteFunc(e.withdrawals, func(d withdrawal) bool { return d.relay == relay })
}

// announcedBy reports whether a relay announces the name on any connection.
func (e *entry) announcedBy(relay uint64) bool {
	return slices.ContainsFunc(e.routes, func(r received) bool { return r.link.ID == relay && !r.link.gone })
}

// throughWithdrawn reports whether r leads through a relay that has withdrawn the name.
func (e *entry) throughWithdrawn(r *received) bool {
	return slices.ContainsFunc(e.withdrawals, func(d withdrawal) bool { return d.hides(r) && (!d.extended || r.link != e.tolerated) })
}

// expireWithdrawals removes those that no longer hold, and reports whether that can reveal a route.
func (e *entry) expireWithdrawals(now instant) (revealed bool) {
	before := len(e.withdrawals)
	e.withdrawals = slices.DeleteFunc(e.withdrawals, func(d withdrawal) bool {
		return d.began.add(holdDownTime).past(now) && !e.lasts(&d, now)
	})
	for i := range e.withdrawals {
		d := &e.withdrawals[i]
		if !d.began.add(holdDownTime).past(now) || !d.due.past(now) && d.due < now.add(holdDownTime) {
			continue
		}
		revealed = revealed || !d.extended
		d.extended, d.due = true, d.began.add(longestWithdrawal)
		if e.hidesAny(d) { // nothing else would show this name that the link has failed
			d.due = min(d.due, now.add(holdDownTime))
		}
		if len(e.routes) == 0 {
			d.due = min(d.due, e.forgetAt)
		}
	}
	return revealed || len(e.withdrawals) != before
}
