package route

import (
	"slices"
	"time"
)

const (
	// flapMemory is how long a route has to stay unchanged until its earlier changes are forgotten.
	flapMemory = time.Minute
	// maxFlaps is how many changes in a row end the discount.
	maxFlaps = 20
)

// flaps counts changes of the announced route, each within flapMemory of the last one.
//
// Relays by others follow every discount, and ours can make them move in circles. Without discounts
// prices are plain sums, with which a mesh always settles. So a name that does not settle loses its
// discount until it does. Where all routes have metrics, nothing is counted.
type flaps struct {
	changes int
	last    instant // 0 = there was none
}

func (u *flaps) change(now instant) { u.changes, u.last = u.changes+1, now }

func (u *flaps) expire(now instant) {
	if u.ends().past(now) {
		*u = flaps{}
	}
}

// ends returns when the changes are forgotten; 0 = there are none.
func (u *flaps) ends() instant {
	if u.last == 0 {
		return 0
	}
	return u.last.add(flapMemory)
}

// damped reports whether the name is announced at its real price.
func (u *flaps) damped() bool { return u.changes >= maxFlaps }

// mixed reports whether a route of the name has crossed a link without metrics.
func (e *entry) mixed() bool {
	return slices.ContainsFunc(e.routes, func(r received) bool { return r.partial() })
}
