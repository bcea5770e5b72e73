package evidence

import (
	"math/rand/v2"
	"testing"
	"time"
)

// frame is one that arrives at a time, with a timestamp.
type frame struct{ at, timestamp time.Duration }

// track returns the frames of a minute at an interval. arrival says when one arrives, or that it does not.
func track(interval time.Duration, arrival func(timestamp time.Duration) (at time.Duration, sent bool)) (frames []frame) {
	for timestamp := time.Duration(0); timestamp < time.Minute; timestamp += interval {
		if at, sent := arrival(timestamp); sent {
			frames = append(frames, frame{at, timestamp})
		}
	}
	return frames
}

func TestStallMeter(t *testing.T) {
	const video = time.Second / 30
	within := func(d, from, to time.Duration) bool { return d >= from*time.Second && d < to*time.Second }
	jitter := rand.New(rand.NewPCG(1, 2))
	for name, c := range map[string]struct {
		frames []frame
		want   time.Duration
	}{
		"in time": {track(video, func(ts time.Duration) (time.Duration, bool) { return ts, true }), 0},
		"jitter": {track(video, func(ts time.Duration) (time.Duration, bool) {
			return ts + time.Duration(jitter.Int64N(int64(400*time.Millisecond))), true
		}), 0},
		"a clock that is 1 % slow": {track(video, func(ts time.Duration) (time.Duration, bool) { return ts * 101 / 100, true }), 0},
		"a frame a second":         {track(time.Second, func(ts time.Duration) (time.Duration, bool) { return ts, true }), 0},
		"chat":                     {track(7*time.Second, func(ts time.Duration) (time.Duration, bool) { return ts, true }), 0},
		"a burst from the cache":   {track(video, func(ts time.Duration) (time.Duration, bool) { return max(ts, 5*time.Second), true }), 0},
		"held back for 3 s": {track(video, func(ts time.Duration) (time.Duration, bool) {
			if within(ts, 10, 13) {
				return 13 * time.Second, true
			}
			return ts, true
		}), 2500 * time.Millisecond},
		"3 s left out": {track(video, func(ts time.Duration) (time.Duration, bool) { return ts, !within(ts, 10, 13) }), 2500 * time.Millisecond},
		"at half speed for the last 10 s": {track(video, func(ts time.Duration) (time.Duration, bool) {
			return ts + max(0, ts-50*time.Second), true
		}), 9300 * time.Millisecond},
	} {
		var m StallMeter
		var now time.Time
		start := time.Unix(1000, 0)
		for _, f := range c.frames {
			if at := start.Add(f.at); at.After(now) {
				now = at
			}
			m.Advance(now, f.timestamp, 1)
		}
		if got := m.Take(now); (got - c.want).Abs() > c.want/20 {
			t.Errorf("%s: stalled for %v, want %v", name, got, c.want)
		}
	}
}

func TestStallIsReportedWhileItLasts(t *testing.T) {
	var m StallMeter
	now := time.Unix(1000, 0)
	for i := range 100 {
		now = now.Add(40 * time.Millisecond)
		m.Advance(now, time.Duration(i)*40*time.Millisecond, 1)
	}
	first, second := m.Take(now.Add(5*time.Second)), m.Take(now.Add(10*time.Second))
	if (first-4500*time.Millisecond).Abs() > 50*time.Millisecond || second != 5*time.Second {
		t.Errorf("stalled for %v and %v, want 4.5 s and 5 s", first, second)
	}
}

func TestTimestampsThatStartAgainAreNoStall(t *testing.T) {
	var m StallMeter
	now := time.Unix(1000, 0)
	for i := range 1000 {
		now = now.Add(40 * time.Millisecond)
		m.Advance(now, time.Duration(i%400)*40*time.Millisecond, 1)
	}
	if stalled := m.Take(now); stalled != 0 {
		t.Errorf("stalled for %v", stalled)
	}
}
