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
// oldest without leftovers is forgotten, and routes through it may be used.
const maxWithdrawals = 64

// maxExtensions limits a withdrawal to ten minutes, in case we have had to refuse the relay's next announcement.
const maxExtensions = int(10 * time.Minute / holdDownTime)

// withdrawal is a relay that has withdrawn the name. Other routes through it are about to end, too.
type withdrawal struct {
	relay  uint64
	until  instant
	spared *chain // the hop list of a route that is not hidden; nil = none

	link       *link  // the connection on which the relay would announce the name again; nil if that is not certain
	chain      *chain // the withdrawn hop list
	arrivals   uint64 // Table.arrivals at the time of the withdrawal
	extensions int    // how often the withdrawal has been extended; once it has, it hides only leftovers
}

// hides reports whether a route must not be used because of the withdrawal.
func (d *withdrawal) hides(r *received) bool {
	if d.extensions > 0 {
		return d.isLeftover(r)
	}
	return r.through(d.relay) && !same(r.chain, d.spared)
}

// isLeftover reports whether a route continues the withdrawn one, and its neighbour has not withdrawn the name since.
func (d *withdrawal) isLeftover(r *received) bool {
	return r.arrival <= d.arrivals && r.chain.continues(d.chain)
}

// extends reports whether a withdrawal outlasts its hold-down. Relays that are short of CPU time pass it on late. If their
// leftovers were used and announced meanwhile, that work would make them later still.
func (e *entry) extends(d *withdrawal) bool {
	if d.link == nil || d.link.gone || d.link.Health != Healthy || d.extensions == maxExtensions {
		return false
	}
	return slices.ContainsFunc(e.routes, func(r received) bool { return d.isLeftover(&r) })
}

// noteWithdrawal hides routes through a relay. It spares the source if that does not continue the withdrawn hop list:
// a congested link can answer its probes and still deliver a withdrawal seconds late, when the relay has found another
// route. If the source is a leftover after all, its own withdrawal follows.
func (e *entry) noteWithdrawal(withdrawn *received, arrivals uint64, now instant) {
	d := withdrawal{relay: withdrawn.link.ID, until: now.add(holdDownTime), chain: withdrawn.chain, arrivals: arrivals}
	if withdrawn.inUse() { // other implementations may withdraw a route that they still use
		d.link = withdrawn.link
	}
	if source := e.current(); source != nil && !source.chain.continues(d.chain) {
		d.spared = source.chain
	}
	e.dropWithdrawal(d.relay)
	if len(e.withdrawals) == maxWithdrawals {
		oldest := max(0, slices.IndexFunc(e.withdrawals, func(old withdrawal) bool { return !e.extends(&old) }))
		e.withdrawals = slices.Delete(e.withdrawals, oldest, oldest+1)
	}
	e.withdrawals = append(e.withdrawals, d)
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
	return slices.ContainsFunc(e.withdrawals, func(d withdrawal) bool { return d.hides(r) })
}

// expireWithdrawals removes or extends those whose time is over, and reports whether that can reveal a route.
func (e *entry) expireWithdrawals(now instant) (revealed bool) {
	for i := range e.withdrawals {
		if d := &e.withdrawals[i]; d.until.past(now) && e.extends(d) {
			revealed = revealed || d.extensions == 0
			d.extensions++
			d.until = now.add(holdDownTime)
		}
	}
	before := len(e.withdrawals)
	e.withdrawals = slices.DeleteFunc(e.withdrawals, func(d withdrawal) bool { return d.until.past(now) })
	return revealed || len(e.withdrawals) != before
}
