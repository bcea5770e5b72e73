package peers

import (
	"math/bits"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
)

// FullPrice is added to a measured cost while the link is full: as much as a detour of 250 ms.
//
// Deprecated: relays measure the capacity of every link, and no longer add this.
const FullPrice = 50

const (
	// An interval is full if we receive this share of the capacity. A sender that has found no limit estimates twice
	// what it sends.
	fullShare = 0.85
	// What we receive may be nothing but acknowledgements, of which the peer's estimate knows nothing, while it is
	// below this share of what we send.
	ackShare = 0.125

	fullIntervals, lastIntervals = 4, 6 // a link is full if so many of the last ones are
	fullHold                     = time.Minute
)

// Traffic is what a link has carried, and what it can.
//
// Deprecated: see [Load].
type Traffic struct {
	Received, Sent uint64 // bytes since the session began
	Capacity       uint64 // towards us in bit/s, as the peer estimates it; 0 = unknown
}

// Load tells whether a link is full. Loss does not show that: a sender that watches delay fills a link without losing
// packets, and we count only those of the other direction.
//
// A link that was left because it was full looks empty. So it is held down for a minute, and twice as long each time
// that it is full again within an hour, up to 16 min. The zero value is ready; it serves all sessions of a link.
//
// Deprecated: relays measure the capacity of every link, and no longer use this.
type Load struct {
	last      Traffic
	at        time.Time // of last
	intervals uint      // a bit for each that was full, the newest lowest
	times     int       // that it has filled without a calm hour in between
	until     time.Time // end of the hold-down
}

// Take adds a measurement, every [AutoEvery], and reports whether the link counts as full.
func (l *Load) Take(now time.Time, t Traffic) (full bool) {
	took := now.Sub(l.at)
	if took < AutoEvery/2 { // too short to tell a burst from a stream
		return now.Before(l.until)
	}
	received, sent := float64(t.Received)-float64(l.last.Received), float64(t.Sent)-float64(l.last.Sent)
	l.last, l.at, l.intervals = t, now, l.intervals<<1&(1<<lastIntervals-1)
	if t.Capacity > 0 && received > ackShare*sent && 8*received >= fullShare*float64(t.Capacity)*took.Seconds() {
		l.intervals |= 1
	}
	if bits.OnesCount(l.intervals) >= fullIntervals {
		switch free := now.Sub(l.until); {
		case free >= autoCalm:
			l.times = 1
		case free >= 0:
			l.times++
		}
		l.until = now.Add(backoff.After(l.times, fullHold, autoLast))
	}
	return now.Before(l.until)
}
