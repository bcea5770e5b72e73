package media

import (
	"testing"
	"time"
)

// TestWallClock: the catalog's clock follows the samples that were delayed least, with few corrections.
func TestWallClock(t *testing.T) {
	const ms = time.Millisecond
	start := time.Date(2026, 12, 25, 12, 0, 0, 0, time.UTC)
	unix := time.Duration(start.UnixNano())
	wrapped := time.Duration(start.Unix()*LiveClock%tsPeriod) * time.Second / LiveClock
	steady := func(time.Duration) time.Duration { return 160 * ms }
	for _, tc := range []struct {
		name        string
		first       time.Duration                        // timestamp in the source
		delay       func(at time.Duration) time.Duration // from capture to arrival
		lasts, want time.Duration                        // want: zero, after the first capture
		catalogs    int
	}{
		{"the encoder's delay is unknown", 0, steady, time.Minute, 160 * ms, 1},
		{"Unix time", unix, steady, time.Minute, 0, 1},
		{"Unix time in a transport stream", wrapped, steady, time.Minute, 0, 1},
		{"the first samples are held back", 0, func(at time.Duration) time.Duration { return max(0, 2*time.Second-at) }, 4 * time.Second, 0, 2},
		{"bursts", 0, func(at time.Duration) time.Duration { return (time.Hour - at) % (240 * ms) }, time.Hour, 0, 1},
		{"a clock that is 50 ppm slow", 0, func(at time.Duration) time.Duration { return at / 20_000 }, time.Hour, 180 * ms, 9},
	} {
		var c wallClock
		catalogs := 0
		for at := time.Duration(0); at < tc.lasts; at += 40 * ms {
			if c.observe(start.Add(at+tc.delay(at)), tc.first+at, at) {
				catalogs++
			}
		}
		if got := c.zero.Sub(start); (got-tc.want).Abs() > clockSlack || catalogs != tc.catalogs {
			t.Errorf("%s: zero is at %v after %d catalogs, want %v after %d", tc.name, got, catalogs, tc.want, tc.catalogs)
		}
	}
}
