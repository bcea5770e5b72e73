package moq

import (
	"testing"
	"time"
)

// The track gets a frame of 100 bytes for each sample, in groups of ten.
func TestTryout(t *testing.T) {
	const failsAfter = tryoutTime + tryoutTime/2
	onTime := func(int) int { return 0 }
	for name, tc := range map[string]struct {
		percent   uint64              // of the track's bytes that the feed brings
		delay     func(frame int) int // in samples
		takesOver bool
		after     time.Duration
	}{
		"a route with room":             {100, onTime, true, tryoutTime},
		"a narrow route":                {90, onTime, false, failsAfter},
		"a longer route":                {100, func(int) int { return 4 }, true, tryoutTime + 300*time.Millisecond},
		"a route with a backlog":        {100, func(int) int { return 7 }, false, failsAfter},
		"a route with jitter":           {100, func(frame int) int { return frame % 2 }, true, tryoutTime},
		"a route that is slow to start": {100, func(frame int) int { return max(10-frame, 0) }, true, tryoutTime + 900*time.Millisecond},
		"a route that only just fits": {100, func(frame int) int {
			if frame%20 == 9 { // the end of every other group waits for the next
				return 8
			}
			return 0
		}, false, failsAfter},
	} {
		f := &feed{tryout: newTryout(), caughtUp: true}
		at := func(frame int) position { return position{uint64(frame / 10), frame % 10} }
		var takesOver, failed bool
		for now := 0; !takesOver && !failed; now++ {
			f.tryout.expect(at(now))
			for frame := range now + 1 {
				if frame+tc.delay(frame) == now {
					f.noteFrame(at(frame))
				}
			}
			f.deliver(0, tc.percent)
			takesOver, failed = f.tryout.advance(sampleEvery, 100)
		}
		if takesOver != tc.takesOver || f.tryout.elapsed != tc.after {
			t.Errorf("%s: takes over = %v after %v, want %v after %v", name, takesOver, f.tryout.elapsed, tc.takesOver, tc.after)
		}
	}
}
