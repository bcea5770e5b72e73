package admission

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

var rule = Rule{Busy: 0.85, BusyFor: 2 * time.Second, Clear: 0.70, ClearFor: 10 * time.Second}

const step = 100 * time.Millisecond

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// stretch is a time over which busy has one value.
type stretch struct {
	busy    float64
	seconds float64
	want    bool // saturated at its end
}

func TestGate(t *testing.T) {
	for name, stretches := range map[string][]stretch{
		"quiet":                  {{0.2, 60, false}},
		"over for 2 s":           {{0.2, 5, false}, {0.9, 1.9, false}, {0.9, 0.2, true}},
		"over for a moment":      {{0.9, 1.9, false}, {0.8, 0.1, false}, {0.9, 1.9, false}},
		"just at the threshold":  {{0.85, 60, false}},
		"under for 10 s":         {{1, 3, true}, {0.5, 9.9, true}, {0.5, 0.2, false}},
		"a peak starts it anew":  {{1, 3, true}, {0.5, 9, true}, {0.75, 0.1, true}, {0.5, 9, true}, {0.5, 1.1, false}},
		"in between it stays":    {{0.8, 60, false}, {1, 3, true}, {0.8, 600, true}},
		"clear has to be below":  {{1, 3, true}, {0.70, 60, true}},
		"full again as at first": {{1, 3, true}, {0.1, 11, false}, {1, 1.9, false}, {1, 0.2, true}},
	} {
		t.Run(name, func(t *testing.T) {
			var g Gate
			now := start
			for i, s := range stretches {
				for end := now.Add(time.Duration(s.seconds * float64(time.Second))); now.Before(end); now = now.Add(step) {
					g.Observe(now, s.busy, rule)
				}
				if g.Saturated() != s.want {
					t.Fatalf("after stretch %d, %v: saturated = %v, want %v", i, s, g.Saturated(), s.want)
				}
			}
		})
	}
}

// However busy moves, a verdict stands for as long as the other one takes to reach, and
// every change has its reason in the readings before it.
func TestGateDoesNotFlap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var g Gate
		now, changed := start, start
		run, runs := 0, time.Duration(0) // side of the thresholds, and for how long
		level := rapid.Float64Range(0.6, 0.95).Draw(t, "level")
		for range 2000 {
			now = now.Add(step)
			busy := level + rapid.Float64Range(-0.1, 0.1).Draw(t, "noise")
			side := 0
			if busy > rule.Busy {
				side = 1
			} else if busy < rule.Clear {
				side = -1
			}
			if side != run {
				run, runs = side, 0
			} else {
				runs += step
			}
			if !g.Observe(now, busy, rule) {
				continue
			}
			least, want := rule.ClearFor, -1
			if g.Saturated() {
				least, want = rule.BusyFor, 1
			}
			if run != want || runs < least {
				t.Fatalf("saturated = %v after %v at side %d", g.Saturated(), runs, run)
			}
			if since := now.Sub(changed); since < least {
				t.Fatalf("changed after %v, want at least %v", since, least)
			}
			if g.Since() != now {
				t.Fatalf("since %v, want %v", g.Since(), now)
			}
			changed = now
		}
	})
}

// Two goroutines can read the clock in one order and reach the gate in the other.
func TestGateWithReadingsOutOfOrder(t *testing.T) {
	var g Gate
	g.Observe(start.Add(step), 1, rule)
	if g.Observe(start, 1, Rule{Busy: rule.Busy}); !g.Saturated() {
		t.Error("not saturated by a rule that takes no time")
	}
}
