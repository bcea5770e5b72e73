package core

import (
	"sync/atomic"
	"time"
)

// DelayBounds are the upper bounds of the buckets of Delays, in ascending order.
var DelayBounds = [...]time.Duration{
	100 * time.Microsecond, 250 * time.Microsecond, 500 * time.Microsecond,
	time.Millisecond, 2500 * time.Microsecond, 5 * time.Millisecond,
	10 * time.Millisecond, 25 * time.Millisecond, 50 * time.Millisecond,
	100 * time.Millisecond, 250 * time.Millisecond, 500 * time.Millisecond,
	time.Second, 2500 * time.Millisecond,
}

// Delays is a histogram of durations. It is safe for concurrent use.
type Delays struct {
	counts [len(DelayBounds) + 1]atomic.Uint64 // the last one counts all above the bounds
	sum    atomic.Int64                        // nanoseconds
}

// Observe adds a duration.
func (d *Delays) Observe(t time.Duration) {
	i := 0
	for i < len(DelayBounds) && t > DelayBounds[i] {
		i++
	}
	d.sum.Add(int64(t))
	d.counts[i].Add(1)
}

// Read returns how many durations were up to each bound, how many there were in total, and their
// sum.
func (d *Delays) Read() (upTo [len(DelayBounds)]uint64, all uint64, sum time.Duration) {
	for i := range d.counts {
		all += d.counts[i].Load()
		if i < len(upTo) {
			upTo[i] = all
		}
	}
	return upTo, all, time.Duration(d.sum.Load())
}
