package diskspace

import (
	"cmp"
	"slices"
	"time"
)

const (
	// A forecast rests on at least shortestSpan and at most longestSpan of the past.
	shortestSpan = 10 * time.Second
	longestSpan  = 48 * time.Hour
	// reach is how many times its span a trend is carried into the future, but no further than Horizon. So a burst warns only
	// if it takes a good part of what is left, and a steady loss warns days ahead.
	reach = 4
	// detail keeps about this many samples for each doubling of their age.
	detail = 16
)

// Horizon is how far ahead a [Trend] warns at most.
const Horizon = 72 * time.Hour

type sample struct {
	at   time.Time
	free uint64
}

// Trend foresees when free space will run out. The zero value knows nothing. It is not safe for concurrent use.
type Trend struct {
	samples []sample // oldest first; a few hundred at most
	warned  bool     // the last forecast was a warning
}

// Forecast takes a measurement, and returns how long it will take until only floor bytes are free; ok is false if that is not
// foreseen. Space must have been lost in both halves of some span of the past, and the slower half sets the pace. A single large
// file is therefore no trend, and freeing space ends the warning at once.
func (t *Trend) Forecast(now time.Time, free, floor uint64) (left time.Duration, ok bool) {
	t.add(sample{now, free})
	margin := 1.0
	if t.warned { // so that a warning does not come and go at the edge
		margin = 2
	}
	for i, first := range t.samples {
		span := now.Sub(first.at)
		if span < shortestSpan || free <= floor {
			break
		}
		pace := t.pace(i)
		if pace <= 0 {
			continue
		}
		seconds := float64(free-floor) / pace
		if seconds <= margin*min(reach*span, Horizon).Seconds() && (!ok || seconds < left.Seconds()) {
			left, ok = time.Duration(seconds*float64(time.Second)), true
		}
	}
	t.warned = ok
	return left, ok
}

// pace returns the bytes a second that were lost in the slower half of the time since a sample.
func (t *Trend) pace(from int) float64 {
	first, last := t.samples[from], t.samples[len(t.samples)-1]
	half := first.at.Add(last.at.Sub(first.at) / 2)
	i, _ := slices.BinarySearchFunc(t.samples, half, func(s sample, at time.Time) int { return s.at.Compare(at) })
	middle := t.samples[i]
	between := func(a, b sample) float64 {
		return (float64(a.free) - float64(b.free)) / cmp.Or(b.at.Sub(a.at), time.Second).Seconds()
	}
	return min(between(first, middle), between(middle, last))
}

// add keeps a sample, and thins out the older ones.
func (t *Trend) add(s sample) {
	if n := len(t.samples); n > 0 && !s.at.After(t.samples[n-1].at) { // the clock was set back
		t.samples = nil
	}
	all := append(t.samples, s)
	kept := all[:0]
	for i, old := range all {
		age := s.at.Sub(old.at)
		crowded := len(kept) > 0 && i+1 < len(all) && all[i+1].at.Sub(kept[len(kept)-1].at) <= age/detail
		if age <= longestSpan && !crowded {
			kept = append(kept, old)
		}
	}
	t.samples = kept
}
