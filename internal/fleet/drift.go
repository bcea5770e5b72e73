package fleet

import (
	"time"

	"github.com/moqmesh/moqmesh/token"
)

// aheadMost is how far a relay's clock may be ahead of ours. Tokens expire that much earlier there, and are renewed
// when a fifth of their lifetime is left.
const aheadMost = time.Minute

// Drift estimates how far an agent's clock is off. The transit time makes every heartbeat look late, so the smallest
// delay of several is the best estimate.
type Drift struct {
	began         time.Time     // start of this span; zero = no heartbeat had a time
	least, before time.Duration // smallest delays in this span and the one before
	known         bool          // the span before was complete
	said          time.Duration // last value reported by off
}

// Take records when a heartbeat arrived and the time it was sent, zero = not stated.
func (d *Drift) Take(now, said time.Time, span time.Duration) {
	if said.IsZero() {
		return
	}
	late := now.Sub(said)
	switch {
	case d.began.IsZero():
		d.began, d.least = now, late
	case now.Sub(d.began) >= span:
		d.began, d.least, d.before, d.known = now, late, d.least, true
	default:
		d.least = min(d.least, late)
	}
}

// Behind returns how far the clock is behind ours, negative if it is ahead; 0 = not known yet. That takes two spans.
func (d *Drift) Behind() time.Duration {
	if !d.known {
		return 0
	}
	return min(d.least, d.before)
}

// off describes a clock error that breaks tokens; "" = none. The text does not change with every heartbeat.
func (d *Drift) off() string {
	by := d.Behind()
	if by <= token.Leeway && by >= -aheadMost {
		return ""
	}
	if (by - d.said).Abs() > 2*time.Second {
		d.said = by.Round(time.Second)
	}
	if d.said < 0 {
		return (-d.said).String() + " ahead of the API's"
	}
	return d.said.String() + " behind the API's"
}

// Behind returns how far a node's clock is behind ours, see [Drift.Behind].
func (s *topology) Behind(id string) time.Duration {
	if n := s.nodes[id]; n != nil {
		return n.clock.Behind()
	}
	return 0
}
