package launch

import (
	"errors"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
)

func TestWhenSilenceIsAHang(t *testing.T) {
	const never = time.Hour
	for _, tt := range []struct {
		name        string
		started     bool
		activity    proc.Activity // with the CPU time of one round
		answerEvery int           // rounds; 0 = never
		want        time.Duration
	}{
		{"stopped", true, proc.Activity{Stopped: true}, 0, 10 * time.Second},
		{"stopped while starting", false, proc.Activity{Stopped: true}, 0, 10 * time.Second},
		{"deadlocked, with timers", true, proc.Activity{CPU: 10 * time.Millisecond}, 0, 10 * time.Second},
		{"spinning", true, proc.Activity{CPU: time.Second}, 0, 2 * time.Minute},
		{"starved of CPU, and slow", true, proc.Activity{Busy: true}, 25, never},
		{"migrating its own store", false, proc.Activity{CPU: time.Second}, 0, never},
		{"waiting for a database", false, proc.Activity{}, 0, 10 * time.Minute},
		{"idle and well", true, proc.Activity{}, 1, never},
	} {
		s, seen, got := silence{answered: tt.started}, tt.activity, never
		for round := 1; round < int(never/probePeriod); round++ {
			seen.CPU = time.Duration(round) * tt.activity.CPU
			if errors.Is(s.round(tt.answerEvery > 0 && round%tt.answerEvery == 0, seen), ErrHung) {
				got = time.Duration(round) * probePeriod
				break
			}
		}
		if got != tt.want {
			t.Errorf("%s: replaced after %v, want %v", tt.name, got, tt.want)
		}
	}
}
