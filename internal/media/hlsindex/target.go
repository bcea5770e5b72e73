package hlsindex

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// intervalJitter is how much two intervals may differ and count as the same. A group of 2.002 s has the target 2.
const intervalJitter = 100 * time.Millisecond

// cadence measures the frame rate and the key frame interval at the start of a track.
type cadence struct {
	first, key, latest time.Duration // the times of these frames
	samples, pending   int           // before the latest frame, and in it
	previous, longest  time.Duration // intervals
	regular            bool          // later intervals are unlikely to be longer
}

// add takes a frame. An encoder that detects scene changes ends some groups early, so one interval is trusted only if somebody
// seems to have chosen it.
func (c *cadence) add(f arrival) {
	at := f.time()
	if c.pending == 0 || at < c.first {
		*c = cadence{first: at, key: at}
	}
	c.latest, c.samples, c.pending = at, c.samples+c.pending, max(f.Samples, 1)
	interval := at - c.key
	if c.longest = max(c.longest, interval); f.BeginsGroup() && interval >= shortest {
		seconds := interval.Round(time.Second)
		chosen := c.previous == 0 && seconds >= MinTarget && (interval-seconds).Abs() <= intervalJitter/2
		c.key, c.previous, c.regular = at, interval, chosen || (interval-c.previous).Abs() <= intervalJitter
	}
}

func (c cadence) elapsed() time.Duration { return c.latest - c.first }

// measured reports whether enough frames have come to decide on the target duration and the part target.
func (a *Author) measured(newest arrival) bool {
	if len(a.waiting) == maxWaiting || !slices.ContainsFunc(a.renditions, func(r *rendition) bool { return r.video }) {
		return true
	}
	c := &newest.to.cadence
	c.add(newest)
	return newest.to.video && (c.regular || a.opts.Target > 0 && c.elapsed() >= shortest) || c.elapsed() > MaxTarget+cutSlack
}

// Decide fixes the target duration and the part target, and places the frames that waited. Frame calls it once the key frame
// interval is known, or has proved to be irregular.
func (a *Author) Decide() (err error) {
	if len(a.waiting) == 0 {
		return nil
	}
	var video cadence // of the last video frame
	for _, f := range a.waiting {
		if zero := f.now.Add(-f.time()); a.timeline.zero.IsZero() || zero.Before(a.timeline.zero) { // by the frame that was delayed least
			a.timeline.zero = zero
		}
		if f.to.video {
			video = f.to.cadence
		}
	}
	interval := video.elapsed()
	if video.regular {
		interval = video.longest
	}
	a.target = (cmp.Or(a.opts.Target, interval-intervalJitter) + time.Second - 1).Truncate(time.Second)
	a.target = min(max(a.target, MinTarget), MaxTarget)
	a.keyInterval = max(video.longest, a.target)
	if video.regular {
		a.keyInterval = max(video.longest, time.Second) // audio has no very short groups
	}
	a.part = max(cmp.Or(a.opts.Part, DefaultPart), MinPart)
	if video.samples > 0 && video.elapsed() > 0 {
		// Whole frames, or parts would fall short of 85 %. The extra millisecond is for timestamps that were rounded.
		step := float64(video.elapsed()) / float64(video.samples)
		frames := math.Ceil(float64(a.part)/step - 0.05)
		a.part = max(time.Duration(frames*step).Round(time.Millisecond)+time.Millisecond, MinPart)
	}
	a.part = min(a.part, a.target)
	for _, f := range a.waiting {
		err = cmp.Or(err, a.place(f))
	}
	a.waiting = nil
	return err
}
