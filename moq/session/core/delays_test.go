package core

import (
	"testing"
	"time"
)

func TestDelays(t *testing.T) {
	var d Delays
	for _, t := range []time.Duration{0, 100 * time.Microsecond, 100*time.Microsecond + 1, time.Second, time.Minute} {
		d.Observe(t)
	}
	upTo, all, sum := d.Read()
	for i, bound := range DelayBounds {
		want := uint64(3)
		switch {
		case bound == 100*time.Microsecond:
			want = 2
		case bound >= time.Second:
			want = 4
		}
		if upTo[i] != want {
			t.Errorf("%d were up to %v, want %d", upTo[i], bound, want)
		}
	}
	if all != 5 || sum != time.Minute+time.Second+200*time.Microsecond+1 {
		t.Errorf("%d, %v in all", all, sum)
	}
}
