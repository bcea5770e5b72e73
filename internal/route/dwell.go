package route

import (
	"time"

	"github.com/moqmesh/moqmesh/moq/wire"
)

const (
	dwellShortest = 2 * time.Second
	dwellLongest  = time.Minute
	// confirmTime is how long a route that is no cheaper must stay better, once a relay has moved before. News of another
	// relay's move arrives over different links at different times, and in between a discount can seem to have come or
	// gone. A move for that reason would mislead the other relay in turn.
	confirmTime = time.Second
)

// dwell spaces the moves of a carried name away from sources that work.
type dwell struct {
	last   instant       // of the last move; 0 = there was none
	span   time.Duration // doubles while moves follow each other closely
	better instant       // since when another route has been better than the source; 0 = none is
}

// ready returns when the next move may happen. One to a route that is cheaper without discounts cannot repeat itself,
// so it waits only the shortest time. Each relay takes between half and all of it, so that two which have moved at the
// same moment do not do so again.
func (d dwell) ready(name string, self uint64, cheaper bool) instant {
	if d.last == 0 {
		return 0
	}
	span := max(d.span, dwellShortest)
	if cheaper {
		span = dwellShortest
	}
	jitter := wire.RouteHash(name, []uint64{uint64(d.last), self}) % uint64(span/2/time.Millisecond)
	return d.last.add(span - time.Duration(jitter)*time.Millisecond)
}

// confirmed returns when another route will have been better for long enough. The first move does not wait for that.
func (d dwell) confirmed() instant {
	if d.last == 0 {
		return 0
	}
	return d.better.add(confirmTime)
}

// moved records a move.
func (d *dwell) moved(now instant) {
	if d.last == 0 || now > d.last.add(2*max(d.span, dwellShortest)) {
		d.span = dwellShortest / 4 // relays that start together need a few moves to settle
	}
	d.last, d.span = now, min(2*d.span, dwellLongest)
}
