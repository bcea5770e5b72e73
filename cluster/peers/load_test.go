package peers

import (
	"math"
	"slices"
	"testing"
	"time"
)

const mbit = 1_000_000

// loaded is a link whose traffic a test decides.
type loaded struct {
	Load
	traffic Traffic
	now     time.Duration
}

// carry has the link carry so many bit/s for one interval, and reports whether it counts as full.
func (l *loaded) carry(received, sent uint64) bool {
	seconds := uint64(AutoEvery / time.Second)
	l.now += AutoEvery
	l.traffic.Received += seconds * received / 8
	l.traffic.Sent += seconds * sent / 8
	return l.Take(start.Add(l.now), l.traffic)
}

func TestLoad(t *testing.T) {
	for _, tc := range []struct {
		name           string
		capacity, sent uint64
		received       []uint64 // in turn
		want           bool
	}{
		{"no limit found", 20 * mbit, 0, []uint64{10 * mbit}, false},
		{"room left", 10 * mbit, 0, []uint64{8 * mbit}, false},
		{"full", 10 * mbit, 0, []uint64{9 * mbit}, true},
		{"full both ways", 10 * mbit, 10 * mbit, []uint64{10 * mbit}, true},
		{"full with dips", 10 * mbit, 0, []uint64{9 * mbit, 9 * mbit, 7 * mbit}, true},
		{"bursts", 10 * mbit, 0, []uint64{10 * mbit, mbit}, false},
		{"the peer does not say", 0, 0, []uint64{10 * mbit}, false},
		{"acknowledgements of what we send", mbit / 2, 50 * mbit, []uint64{mbit}, false},
		{"an estimate beyond all measure", math.MaxUint64, 0, []uint64{10 * mbit}, false},
	} {
		l := loaded{traffic: Traffic{Capacity: tc.capacity}}
		for i := range 60 {
			if full := l.carry(tc.received[i%len(tc.received)], tc.sent); full && !tc.want || !full && tc.want && i >= lastIntervals {
				t.Errorf("%s: full is %t after %v", tc.name, full, l.now)
				break
			}
		}
	}
}

// A link that is always too narrow is left as quickly each time, and tried less and less often.
func TestLoadHoldsDown(t *testing.T) {
	l := loaded{traffic: Traffic{Capacity: mbit}}
	l.carry(0, 0)
	lasts := func(rate uint64, until bool) time.Duration {
		from := l.now
		for l.carry(rate, 0) != until {
			if l.now-from > time.Hour {
				t.Fatalf("full is not %t after an hour", until)
			}
		}
		return l.now - from
	}
	var held []time.Duration
	for i := range 7 {
		if i == 6 {
			l.now += autoCalm
			l.carry(0, 0)
		}
		if took := lasts(mbit, true); took != 20*time.Second {
			t.Errorf("round %d: full after %v, want 20 s", i, took)
		}
		held = append(held, lasts(0, false).Truncate(time.Minute)/time.Minute)
	}
	if want := []time.Duration{1, 2, 4, 8, 16, 16, 1}; !slices.Equal(held, want) {
		t.Errorf("held down for %d minutes, want %d", held, want)
	}
}
