package peers

import (
	"fmt"
	"testing"
	"time"
)

func TestLostBacksOffAndExpires(t *testing.T) {
	var l Lost
	start := time.Unix(0, 0)
	l.Add(start, Entry{Key: "a"})
	var dials []time.Duration
	for age := Sweep; age < 2*lostRetention; age += Sweep {
		if len(l.Due(start.Add(age))) > 0 {
			dials = append(dials, age)
		}
	}
	last := len(dials) - 1
	if first, final := dials[1]-dials[0], dials[last]-dials[last-1]; first != Sweep || final != lostMaxWait {
		t.Errorf("waits grow from %v to %v, want from %v to %v", first, final, Sweep, lostMaxWait)
	}
	if left := lostRetention - dials[last]; left < 0 || left > lostMaxWait {
		t.Errorf("the last dial is after %v, want just before %v", dials[last], lostRetention)
	}
}

func TestLostIsBoundedAndFair(t *testing.T) {
	var l Lost
	now := time.Unix(0, 0)
	for i := range maxLost + 1 {
		l.Add(now, Entry{Key: Key(fmt.Sprint(i))})
	}
	dialled := map[Key]bool{}
	for range maxLost / lostPerSweep {
		now = now.Add(Sweep)
		due := l.Due(now)
		if len(due) != lostPerSweep {
			t.Fatalf("%d dials in one sweep, want %d", len(due), lostPerSweep)
		}
		for _, e := range due {
			dialled[e.Key] = true
		}
	}
	if len(dialled) != maxLost || dialled["0"] {
		t.Errorf("dialled %v, want all but the first", dialled)
	}
}
