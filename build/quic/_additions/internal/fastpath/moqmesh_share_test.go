package fastpath

import (
	"testing"
	"time"

	"github.com/quic-go/quic-go/internal/monotime"
)

// TestShare: a flood gets a quarter of the reader's time, whatever its packets cost, and a lighter load gets all that it needs.
func TestShare(t *testing.T) {
	for _, c := range []struct{ cost, pause, want time.Duration }{
		{2 * time.Microsecond, 100 * time.Nanosecond, 250 * time.Millisecond},
		{10 * time.Millisecond, time.Microsecond, 250 * time.Millisecond},
		{4 * time.Millisecond, 16 * time.Millisecond, 200 * time.Millisecond},
	} {
		for _, start := range []monotime.Time{monotime.Time(time.Hour), monotime.Time(-time.Hour)} { // as in a synctest bubble
			var share Share
			var spent time.Duration
			for now := start; now.Sub(start) < time.Second; now = now.Add(c.pause) {
				if !share.Exceeded(now) {
					share.Charge(now, now.Add(c.cost))
					now, spent = now.Add(c.cost), spent+c.cost
				}
			}
			if spent < c.want || spent > c.want+shareBurst+c.cost {
				t.Errorf("packets of %v, %v apart, took %v of a second; want %v", c.cost, c.pause, spent, c.want)
			}
		}
	}
}
