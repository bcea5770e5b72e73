package moq

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/capacity"
	"github.com/moqmesh/moqmesh/internal/route"
)

const (
	// rateEvery is the time over which the bitrates of broadcasts are measured.
	rateEvery = 2 * time.Second
	// firstRateAfter is how much media a first estimate needs, and how often the table is told such estimates.
	firstRateAfter = 400 * time.Millisecond
	// maxSlowdown is how many times more than it gets a broadcast can need. More means that its timestamps are no times.
	maxSlowdown = 20
)

func wireBits(payload uint64) uint64 { return payload * 8 * (100 + capacity.Overhead) / 100 }

// encodedRate measures a track by its timestamps. That works behind a bottleneck and during a burst from the cache, where
// the time of arrival says nothing. It measures between the frames of a group, or between groups of one frame.
type encodedRate struct {
	bytes, frames   float64
	intervals, span float64 // between frames, and their length together in units of the track
}

// add counts a complete frame of a group. The track's lock is held.
func (r *encodedRate) add(g *Group, size uint32) {
	first, last := g.spanLocked()
	span := max(g.measuredSpan.V, last-min(first, last)) // timestamps go back when frames are reordered for decoding
	r.bytes += float64(size)
	r.frames++
	if g.measuredSpan.Set {
		r.intervals++
		r.span += float64(span - g.measuredSpan.V)
	} else if before, ok := loneFrameBefore(g); ok && before <= first {
		r.intervals++
		r.span += float64(first - before)
	}
	g.measuredSpan = Limit{Set: true, V: span}
}

// loneFrameBefore returns the timestamp of the group before g, if that is complete with a single one, as audio groups are.
func loneFrameBefore(g *Group) (timestamp uint64, ok bool) {
	before := g.track.findLocked(g.Sequence - 1)
	if before == nil || !before.finished || before.measuredSpan != (Limit{Set: true}) {
		return 0, false
	}
	timestamp, _ = before.spanLocked()
	return timestamp, true
}

// take returns the rate in bit/s, or 0 if it is unknown. It lets older frames fade.
func (r *encodedRate) take(timescale uint64) uint64 {
	seconds := r.span / float64(timescale)
	if r.intervals == 0 || seconds*r.frames/r.intervals < firstRateAfter.Seconds() {
		return 0
	}
	rate := wireBits(uint64(r.bytes / r.frames * r.intervals / seconds))
	if seconds > 2*rateEvery.Seconds() {
		*r = encodedRate{r.bytes / 2, r.frames / 2, r.intervals / 2, r.span / 2}
	}
	return rate
}

// bitrate is what a broadcast needs of a link.
type bitrate struct {
	rate     uint64 // in bit/s; 0 = unknown
	measured bool   // the rate is from a whole period, and not a first estimate

	// The rest describes the current period.
	bytes    uint64 // that have arrived
	covered  uint64 // those among them whose tracks are part of encoded
	encoded  uint64 // the last plausible rate by timestamps; 0 = none
	whole    bool   // there has been no start or switch, which bring a burst from the cache
	hindered bool   // frames have fallen behind or caught up
}

func bitsPerSecond(payload uint64, period time.Duration) uint64 {
	return uint64(float64(wireBits(payload)) / max(period, sampleEvery).Seconds())
}

// add counts a sample, and reports whether that gives a first estimate. period is how long the current one has lasted.
func (b *bitrate) add(p progress, period time.Duration) (first bool) {
	b.bytes += p.bytes
	b.covered = min(b.covered+p.covered, b.bytes) // some may have arrived in an earlier period
	if p.encoded == 0 || p.encoded > maxSlowdown*bitsPerSecond(b.covered, period) {
		return false
	}
	b.encoded = p.encoded
	if !b.measured {
		first, b.rate = b.rate == 0, p.encoded
	}
	return first
}

// endPeriod updates the rate. It rises at once and falls slowly, so that it covers the peaks of a variable bitrate.
// Timestamps are free of the network's jitter, so they count unless an undisturbed period contradicts them.
func (b *bitrate) endPeriod(period time.Duration) {
	rate := bitsPerSecond(b.bytes, period)
	byTimestamps := b.encoded + bitsPerSecond(b.bytes-b.covered, period)
	if b.hindered && b.encoded > 0 || byTimestamps > rate/2 && byTimestamps < 2*rate {
		rate = byTimestamps
	}
	if b.measured {
		rate = max(rate, b.rate-b.rate/16)
	}
	if b.whole {
		b.rate, b.measured = rate, true
	}
	*b = bitrate{rate: b.rate, measured: b.measured}
}

// addBitrate adds the sample of a flow to its bitrate.
func (m *monitor) addBitrate(s sample, now time.Time) {
	b := &s.f.bitrate
	if b.add(s.progress, now.Sub(m.rated)) {
		m.newRates = true
	}
	if s.delay > maxLag/2 || len(s.f.over) > 0 && s.f.over[0].load.estimator.Congested(now) {
		b.hindered = true
	}
}

// rateLocked tells the table the bitrates if that is due, or the last flow has ended.
func (o *Origin) rateLocked(now time.Time, lastEnded bool) []route.Change {
	m := &o.monitor
	period := now.Sub(m.rated)
	if period < rateEvery && !lastEnded {
		if m.newRates && now.Sub(m.reported) >= firstRateAfter {
			return o.reportRatesLocked(now)
		}
		return nil
	}
	m.rated = now
	for path, f := range m.flows {
		f.bitrate.whole = f.bitrate.whole && f.used() // the table needs the rate of a broadcast that was shed
		f.bitrate.endPeriod(period)
		f.bitrate.whole = f.pending == nil && f.used()
		if n := o.names[path]; n != nil && n.second.source != nil {
			b, second := n.b, n.second.source
			o.moves = append(o.moves, func() { b.protect(second) })
		}
	}
	return o.reportRatesLocked(now)
}

func (o *Origin) reportRatesLocked(now time.Time) []route.Change {
	m := &o.monitor
	m.reported, m.newRates = now, false
	rates := make(map[string]uint64, len(m.flows))
	for path, f := range m.flows {
		if f.bitrate.rate > 0 {
			rates[path] = f.bitrate.rate
		}
	}
	return o.table.SetRates(now, rates)
}
