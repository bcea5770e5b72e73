package moq

import (
	"testing"
	"time"
)

func TestTryout(t *testing.T) {
	for name, tc := range map[string]struct {
		percent   uint64 // of the track's bytes that the feed brings
		takesOver bool
		after     time.Duration
	}{
		"a route with room": {100, true, tryoutTime},
		"a narrow route":    {90, false, tryoutTime + tryoutTime/2},
	} {
		f := &feed{tryout: new(tryout), caughtUp: true}
		var takesOver, failed bool
		for !takesOver && !failed {
			f.deliver(0, tc.percent)
			takesOver, failed = f.tryout.advance(sampleEvery, 100)
		}
		if takesOver != tc.takesOver || f.tryout.elapsed != tc.after {
			t.Errorf("%s: takes over = %v after %v, want %v after %v", name, takesOver, f.tryout.elapsed, tc.takesOver, tc.after)
		}
	}
}
