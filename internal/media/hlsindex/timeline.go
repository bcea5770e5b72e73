package hlsindex

import "time"

const (
	// maxStepBack is by how much the timestamps of a track may go back within a timeline.
	maxStepBack = time.Second
	// maxLate is how far a track may lag behind the others. Publishers keep their groups no longer.
	maxLate = 30 * time.Second
)

// timeline is a part of a run in which timestamps go forward. When those of a track go back, the next timeline begins, after a
// discontinuity. Each rendition moves there once its own timestamps fit, since tracks do not arrive in step.
type timeline struct {
	zero      time.Time     // date of the time 0
	start     time.Duration // its first time; only for one that is restarted
	clock     time.Duration // the latest time of any of its renditions
	breaks    breaks
	restarted bool // it is not the first

	sampled  time.Time     // since when earliest has been measured
	earliest time.Time     // the zero that the frame with the least delay suggests
	drift    time.Duration // by how much zero has yet to move
}

const (
	// driftWindow is how long arrivals are watched for one estimate of the source's clock. Errors up to minDrift are ignored.
	driftWindow, minDrift = 30 * time.Second, 20 * time.Millisecond
	// slew is how much media time it takes to move dates by one unit: 500 ppm, as NTP does. Players align renditions by their
	// dates, so these must not jump.
	slew = 2000
)

// advance takes the time of a frame that arrives at now, and keeps dates in line with arrivals when the source's clock drifts.
func (t *timeline) advance(now time.Time, at time.Duration) {
	if t.sampled.IsZero() {
		t.sampled = now
	}
	if zero := now.Add(-at); t.earliest.IsZero() || zero.Before(t.earliest) {
		t.earliest = zero
	}
	if now.Sub(t.sampled) >= driftWindow {
		if t.drift = t.earliest.Sub(t.zero); t.drift.Abs() <= minDrift {
			t.drift = 0
		}
		t.sampled, t.earliest = now, time.Time{}
	}
	limit := min(max(at-t.clock, 0), MaxTarget) / slew
	step := min(max(t.drift, -limit), limit)
	t.zero, t.drift, t.clock = t.zero.Add(step), t.drift-step, max(t.clock, at)
}

// covers reports whether a frame of that time may belong to the timeline.
func (t *timeline) covers(at time.Duration) bool {
	return at >= t.clock-maxLate && at <= t.clock+stallTime
}

// restart begins a timeline with a frame.
func (a *Author) restart(f arrival) {
	t := &timeline{zero: f.now.Add(-f.time()), start: f.time(), clock: f.time(), restarted: true}
	for _, r := range a.renditions {
		if r.open != nil {
			t.breaks.older = max(t.breaks.older, r.open.Discontinuity+1)
		}
	}
	a.timeline = t
	a.badTime(f.track.Name, errBack)
}

// goesBack reports whether a frame is too early for the rendition's timeline.
func (r *rendition) goesBack(f arrival) bool {
	changed := f.track != r.track
	if r.span != nil && !changed {
		return r.span.goesBack(f.Frame)
	}
	// After Resume a track may begin with groups of any age that are listed already.
	return r.latest-f.time() > maxStepBack || r.time(r.open.DTS)-f.time() > maxLate && (changed || f.Group >= r.open.Group)
}

// join moves the rendition to the newest timeline, at a time. The caller pushes a record with the discontinuity count that it returns.
func (r *rendition) join(at time.Duration) (discontinuity uint64) {
	t := r.author.timeline
	r.timeline, r.latest, r.lead = t, 0, min(max(r.lead, 0), time.Second)
	if t.breaks.count(at) <= r.open.Discontinuity {
		t.breaks.add(pause{at, at})
	}
	return r.open.Discontinuity + 1
}
