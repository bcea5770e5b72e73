package throttle

import (
	"strconv"
	"testing"
	"time"
)

func TestAllow(t *testing.T) {
	type step struct {
		after     time.Duration
		key, text string
		skipped   uint64
		ok        bool
	}
	const s, m = time.Second, time.Minute
	for name, tc := range map[string]struct {
		lines *Lines
		steps []step
	}{
		"repeats are counted": {&Lines{Every: m}, []step{
			{0, "", "a", 0, true}, {s, "", "a", 0, false}, {m - 1, "", "a", 0, false}, {m, "", "a", 2, true}, {m + s, "", "a", 0, false}, {3 * m, "", "a", 1, true},
		}},
		"another text at once": {&Lines{Every: m}, []step{
			{0, "", "a", 0, true}, {s, "", "a", 0, false}, {2 * s, "", "b", 1, true}, {3 * s, "", "b", 0, false}, {4 * s, "", "a", 1, true},
		}},
		"another text after a while": {&Lines{Every: Once, Change: m}, []step{
			{0, "", "a", 0, true}, {s, "", "b", 0, false}, {m, "", "b", 1, true}, {99999 * time.Hour, "", "b", 0, false}, {99999*time.Hour + s, "", "c", 1, true},
		}},
		"keys": {&Lines{Every: m}, []step{
			{0, "x", "a", 0, true}, {0, "y", "a", 0, true}, {s, "x", "a", 0, false}, {m, "y", "a", 0, true}, {m, "x", "a", 1, true},
		}},
		"burst": {&Lines{Every: s, Burst: 3}, []step{
			{0, "", "", 0, true}, {0, "", "", 0, true}, {0, "", "", 0, true}, {0, "", "", 0, false}, {s - 1, "", "", 0, false},
			{s, "", "", 2, true}, {s, "", "", 0, false}, {3 * s, "", "", 1, true}, {3 * s, "", "", 0, true}, {3 * s, "", "", 0, false},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			begin := time.Now()
			for i, step := range tc.steps {
				if skipped, ok := tc.lines.Allow(begin.Add(step.after), step.key, step.text); ok != step.ok || skipped != step.skipped {
					t.Errorf("step %d: Allow(%v, %q, %q) = %d, %v, want %d, %v", i, step.after, step.key, step.text, skipped, ok, step.skipped, step.ok)
				}
			}
		})
	}
}

func TestClear(t *testing.T) {
	l, now := Lines{Every: Once}, time.Now()
	if l.Clear("") {
		t.Error("Clear before any line = true")
	}
	l.Allow(now, "", "a")
	if _, ok := l.Allow(now, "", "a"); ok || !l.Clear("") || l.Clear("") {
		t.Error("want one line, which Clear forgets once")
	}
	if _, ok := l.Allow(now, "", "a"); !ok {
		t.Error("no line after Clear")
	}
}

// However many keys there are, Keys of them get a line within Every.
func TestKeysAreBounded(t *testing.T) {
	l, now, written := Lines{Every: time.Minute, Keys: 100}, time.Now(), 0
	for key := range 1000 {
		if _, ok := l.Allow(now, strconv.Itoa(key), ""); ok {
			written++
		}
	}
	if written != 100 || len(l.last) != 100 {
		t.Errorf("%d lines, %d keys remembered, want 100 of each", written, len(l.last))
	}
	if _, ok := l.Allow(now.Add(time.Minute), "new", ""); !ok || len(l.last) != 1 {
		t.Errorf("a minute later: %v, %d keys remembered, want a line and 1", ok, len(l.last))
	}
}
