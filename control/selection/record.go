package selection

import (
	"slices"
	"time"
)

// Rules for measuring an edge for a group of viewers.
const (
	MeasuredFrom = 20        // deliveries needed for a figure
	Newest       = 100       // newest deliveries that count
	Stale        = time.Hour // without a delivery for this long, counting restarts
)

// Range of accepted latencies; others are clamped.
const (
	LeastLatency = time.Millisecond
	MostLatency  = 10 * time.Second
)

// record holds the latencies of an edge for a group of viewers.
type record struct {
	latencies []uint32 // in µs, at most Newest; once full, next is the oldest
	next      int
	median    time.Duration
	last      time.Time
}

func (r *record) add(now time.Time, latency time.Duration) {
	if now.Sub(r.last) >= Stale {
		r.latencies, r.next = r.latencies[:0], 0
	}
	r.last = now
	us := uint32(min(max(latency, LeastLatency), MostLatency) / time.Microsecond)
	if len(r.latencies) < Newest {
		r.latencies = append(r.latencies, us)
	} else {
		r.latencies[r.next] = us
		r.next = (r.next + 1) % Newest
	}
	r.median = middle(r.latencies)
}

// middle returns the median.
func middle(latencies []uint32) time.Duration {
	sorted := slices.Sorted(slices.Values(latencies))
	n := len(sorted)
	return time.Duration(sorted[(n-1)/2]+sorted[n/2]) * time.Microsecond / 2
}

// figure returns the median if there are enough deliveries.
func (r *record) figure(now time.Time) (time.Duration, bool) {
	if r == nil || len(r.latencies) < MeasuredFrom || now.Sub(r.last) >= Stale {
		return 0, false
	}
	return r.median, true
}
