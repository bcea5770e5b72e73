package mediacmd

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/media"
)

// TestPace: a file keeps the pace of its timestamps, and a live source its own.
func TestPace(t *testing.T) {
	type frame struct{ comes, at, lasts, sent int64 } // in ms; it comes no sooner than the one before is sent
	for name, tc := range map[string]struct {
		ahead  time.Duration
		frames []frame
	}{
		"a live pipe leaps":       {lead, []frame{{0, 0, 0, 0}, {40, 9040, 40, 40}, {80, 9080, 0, 80}}},
		"live slides":             {lead, []frame{{0, 0, 0, 0}, {15_000, 15_000, 0, 15_000}, {30_000, 30_000, 0, 30_000}}},
		"a poured file pauses":    {lead, []frame{{0, 0, 0, 0}, {0, 1000, 0, 0}, {0, 2000, 0, 0}, {0, 3000, 0, 0}, {0, 4000, 0, 1000}, {0, 9000, 0, 6000}}},
		"slides in a file":        {0, []frame{{0, 0, 0, 0}, {0, 15_000, 15_000, 15_000}, {0, 30_000, 0, 30_000}}},
		"a file begins with one":  {0, []frame{{0, 0, 15_000, 0}, {0, 15_000, 40, 15_000}}},
		"a file leaps":            {0, []frame{{0, 0, 0, 0}, {0, 3_600_000, 40, 0}, {0, 3_600_040, 0, 40}}},
		"a file that begins anew": {0, []frame{{0, 5000, 0, 0}, {0, 0, 0, 0}, {0, 40, 0, 40}}},
	} {
		p, track, began := pace{ahead: tc.ahead}, &media.Track{Video: true, Timescale: 1000}, time.Unix(1_800_000_000, 0)
		var now time.Duration
		for i, f := range tc.frames {
			now = max(now, time.Duration(f.comes)*time.Millisecond)
			now += p.delay(began.Add(now), track, media.Sample{DTS: f.at, Duration: uint32(f.lasts)})
			if want := time.Duration(f.sent) * time.Millisecond; (now - want).Abs() > 10*time.Millisecond {
				t.Errorf("%s: frame %d is sent at %v, want %v", name, i, now, want)
			}
		}
	}
}
