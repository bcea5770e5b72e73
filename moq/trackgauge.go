package moq

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

const (
	// minMediaRate, in bytes a second, is less than speech needs. It tells media from a chat that is lively for a while.
	minMediaRate = 1000
	// longestStep is the most that timestamps can move between two measurements and count towards a track's rate.
	longestStep = 2 * time.Second
	// longestTimeline keeps any timestamp within the range of a time.Duration.
	longestTimeline = 100 * 365 * 24 * time.Hour
)

// received counts what feeds have added to a track.
type received struct{ bytes, frames uint64 }

func (r *received) add(bytes int, endsFrame bool) {
	r.bytes += uint64(bytes)
	if endsFrame {
		r.frames++
	}
}

// trackProgress is what has happened to a track between two measurements.
type trackProgress struct {
	received
	stalled  time.Duration
	advanced bool // its timestamps have moved
	partial  bool // the sender has begun something whose rest is missing
}

// trackGauge measures a track for as long as it is read live.
type trackGauge struct {
	stalls  evidence.StallMeter
	seen    time.Time // when it was last measured
	counted received  // by then
	first   uint64    // the timestamp at which measuring began
	reached time.Duration
	group   uint64 // in which that is; older ones are for readers who have asked for the past

	bytes uint64        // since measuring began
	span  time.Duration // the media time that they cover
	media bool          // it has been steady, at a rate that only audio and video have
}

// rate is in bytes a second of media time, so a stall does not lower it.
func (g *trackGauge) rate() float64 { return float64(g.bytes) / max(g.span, sampleEvery).Seconds() }

// measureTracks returns the progress of the main track, which is the media track with the highest rate. ok is false if no
// media is read.
func (g *arrivalGauge) measureTracks(now time.Time) (main trackProgress, ok bool) {
	var highest float64
	g.b.mu.Lock()
	defer g.b.mu.Unlock()
	for _, t := range g.b.tracks {
		t.mu.Lock()
		if track := g.gaugeLocked(t); track != nil {
			p := track.measureLocked(now, t)
			if track.media && track.rate() > highest {
				main, highest, ok = p, track.rate(), true
			}
		}
		t.mu.Unlock()
	}
	g.finished = false
	for t, track := range g.tracks {
		if !track.seen.Equal(now) {
			t.mu.Lock()
			g.finished = g.finished || track.media && t.ended && t.err == nil
			t.mu.Unlock()
			delete(g.tracks, t)
		}
	}
	return main, ok
}

// gaugeLocked returns the gauge of a track, or nil if no frames are expected: before the first, and at its end.
func (g *arrivalGauge) gaugeLocked(t *Track) *trackGauge {
	if t.readersLocked() == 0 || t.info == nil || t.ended || t.err != nil || t.wanted.End.Set || t.key.Suffix != "" {
		return nil
	}
	if first, ok := t.reachedLocked(); ok && g.tracks[t] == nil {
		g.tracks[t] = &trackGauge{first: first, counted: t.received}
	}
	return g.tracks[t]
}

func (g *trackGauge) measureLocked(now time.Time, t *Track) (p trackProgress) {
	p.received = received{t.received.bytes - g.counted.bytes, t.received.frames - g.counted.frames}
	g.seen, g.counted = now, t.received
	g.bytes += p.bytes
	if oldest := t.oldestArrivingLocked(g.group); oldest != nil {
		_, timestamp := oldest.spanLocked()
		seconds := (float64(timestamp) - float64(g.first)) / float64(t.info.Timescale)
		reached := time.Duration(min(max(seconds, -longestTimeline.Seconds()), longestTimeline.Seconds()) * float64(time.Second))
		if step := reached - g.reached; step.Abs() <= longestStep {
			g.span += step
		}
		p.advanced, p.partial = reached != g.reached, oldest.pending > 0 || oldest != t.edgeLocked()
		g.reached, g.group = reached, oldest.Sequence
		g.stalls.Advance(now, reached, int(p.frames))
	}
	p.stalled = g.stalls.Take(now)
	g.media = g.media || g.stalls.Steady() && g.rate() >= minMediaRate
	return p
}
