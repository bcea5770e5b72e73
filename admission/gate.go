// Package admission decides when a relay is too busy for more viewers, and which viewers are
// admitted nevertheless. It is state and rules, without a clock, a lock, a goroutine or a socket.
//
// [Load] turns readings of CPU time, waits and traffic into one figure, busy, from 0 to 1.
// [Gate] turns busy into a verdict with hysteresis. [Places] remembers who has a place; they are
// always admitted.
package admission

import "time"

// Rule has the thresholds of a [Gate].
type Rule struct {
	// A relay becomes saturated when busy stays above Busy for BusyFor.
	Busy    float64
	BusyFor time.Duration
	// It takes viewers again when busy stays below Clear for ClearFor. Clear is less than Busy; in
	// between the verdict does not change.
	Clear    float64
	ClearFor time.Duration
}

// Gate is the verdict whether a relay is saturated. The zero value is ready, and not saturated.
type Gate struct {
	saturated bool
	since     time.Time // the last change; zero = no reading yet
	against   time.Time // first of the latest readings in a row that speak for a change; zero = the last does not
}

// Saturated reports whether the relay is too busy for more viewers.
func (g *Gate) Saturated() bool { return g.saturated }

// Since returns when the verdict last changed; zero before the first reading.
func (g *Gate) Since() time.Time { return g.since }

// Observe takes a reading of busy and reports whether the verdict has changed. The rule may differ
// from call to call.
func (g *Gate) Observe(now time.Time, busy float64, r Rule) (changed bool) {
	if g.since.IsZero() {
		g.since = now
	}
	against, long := busy > r.Busy, r.BusyFor
	if g.saturated {
		against, long = busy < r.Clear, r.ClearFor
	}
	if !against {
		g.against = time.Time{}
		return false
	}
	if g.against.IsZero() || now.Before(g.against) {
		g.against = now
	}
	if now.Sub(g.against) < long {
		return false
	}
	*g = Gate{saturated: !g.saturated, since: now}
	return true
}

const (
	// lag is the time until new viewers show in a verdict.
	lag = 3 * time.Second
	// leastPace new viewers a second are always admitted, and so is growth by leastGrowth a second.
	leastPace   = 10
	leastGrowth = 0.05
)

// Pace limits the rate of new viewers while the relay fills up, because their load shows only
// after a while. The zero value is ready.
//
// Deprecated: it takes the cost of joining for load that stays, and the relay no longer uses it.
type Pace struct {
	left float64 // viewers that may come now: a token bucket
	at   time.Time
}

// Allow reports whether another viewer may come, and counts it. Up to r.Clear there is no limit.
// Above it, as many may come within lag as there is room for, if each costs as much as those
// that are there.
func (p *Pace) Allow(now time.Time, busy float64, viewers int, r Rule) bool {
	if busy <= r.Clear {
		*p = Pace{}
		return true
	}
	growth := max((r.Busy-busy)/busy/lag.Seconds(), leastGrowth)
	rate := max(growth*float64(viewers), leastPace) // a second
	if p.at.IsZero() {
		p.left = rate
	}
	p.left, p.at = min(p.left+rate*now.Sub(p.at).Seconds(), rate), now
	if p.left < 1 {
		return false
	}
	p.left--
	return true
}
