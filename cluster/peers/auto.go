package peers

import (
	"math"
	"slices"
	"time"
)

// Rules of "?cost=auto".
const (
	AutoEvery  = 5 * time.Second  // between two samples
	autoWindow = 30 * time.Second // period that a cost is based on
	autoHold   = 30 * time.Second // how long a cost must be wrong before it changes
	autoShare  = 4                // a cost is wrong if it is off by a quarter or more
	autoCalm   = time.Hour        // a change this soon after another doubles autoHold
	autoLast   = 16 * time.Minute // maximum of autoHold

	// autoPackets is the minimum number of packets in the window for their loss to count.
	autoPackets = 100
)

// Sample is a measurement of a link by its transport.
type Sample struct {
	RTT        time.Duration // current; 0 = unknown
	Sent, Lost uint64        // packets towards us since the link came up
}

// AutoPrice derives the cost of a session from measurements: the lowest round-trip time of the last 30 s in units of 5
// ms, at least 1, plus 10 for each percent of lost packets. The cost changes when the measured one has been higher, or
// lower, by a quarter or more for 30 s, and then by the smallest such difference. Each change within an hour of the
// last one doubles that time, up to 16 min, to dampen flapping. Until there are 30 s of measurements the cost is
// provisional, and is corrected without waiting. The zero value is ready for a new session.
type AutoPrice struct {
	window []timed       // oldest first
	price  uint64        // current cost; 0 = none yet
	first  time.Time     // when there was a first cost
	wrong  time.Time     // since when it is too low, or too high; zero = it is right
	near   uint64        // the measured cost closest to price since then
	moved  time.Time     // last change of the cost
	hold   time.Duration // how long it had to be wrong for that
}

type timed struct {
	at time.Time
	Sample
}

// Take adds a measurement. It returns the current cost, 0 while unknown, and whether it has changed.
func (a *AutoPrice) Take(now time.Time, s Sample) (price uint64, changed bool) {
	fresh := slices.IndexFunc(a.window, func(t timed) bool { return now.Sub(t.at) < autoWindow })
	if fresh < 0 {
		fresh = len(a.window)
	}
	a.window = append(slices.Delete(a.window, 0, fresh), timed{now, s})
	right, ok := a.right()
	switch {
	case !ok:
		return a.price, false
	case a.price == 0:
		a.price, a.first = right, now
		return right, true
	case autoShare*max(right, a.price)-autoShare*min(right, a.price) < a.price:
		a.wrong = time.Time{}
		return a.price, false
	case now.Sub(a.first) < autoWindow:
		a.price = right
		return right, true
	case a.wrong.IsZero() || (a.near < a.price) != (right < a.price):
		a.wrong, a.near = now, right
	case right < a.price:
		a.near = max(a.near, right)
	default:
		a.near = min(a.near, right)
	}
	hold := autoHold
	if now.Sub(a.moved) < autoCalm {
		hold = min(2*a.hold, autoLast)
	}
	if now.Sub(a.wrong) < hold {
		return a.price, false
	}
	a.price, a.wrong, a.moved, a.hold = a.near, time.Time{}, now, hold
	return a.price, true
}

// right returns the cost according to the window.
func (a *AutoPrice) right() (price uint64, ok bool) {
	var least time.Duration
	for _, t := range a.window {
		if t.RTT > 0 && (least == 0 || t.RTT < least) {
			least = t.RTT
		}
	}
	if least == 0 {
		return 0, false
	}
	ms := float64(least) / float64(time.Millisecond)
	return uint64(max(1, math.Round(ms/5)) + math.Round(10*a.lossPercent())), true
}

func (a *AutoPrice) lossPercent() float64 {
	from, to := a.window[0], a.window[len(a.window)-1]
	if to.Sent < from.Sent+autoPackets || to.Lost < from.Lost {
		return 0
	}
	return min(100*float64(to.Lost-from.Lost)/float64(to.Sent-from.Sent), 100)
}
