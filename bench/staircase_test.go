package bench

import (
	"strings"
	"testing"
)

// climb searches on a relay that serves up to limit viewers, and loses frames in the spoilt run whatever their number.
func climb(first, limit, runs, spoilt int) (s Staircase) {
	for run := range runs {
		step := Step{Viewers: s.next(first), Delivered: 1}
		if step.Viewers > limit || run == spoilt {
			step.Delivered, step.RelayCores = 0.9999, 1
		}
		s.Steps = append(s.Steps, step)
	}
	return s
}

// TestStaircase: the search ends just below the limit from either side, also after a run that noise has spoilt.
func TestStaircase(t *testing.T) {
	for _, limit := range []int{30, 100, 183, 390, 1000} {
		for spoilt := -1; spoilt < 16; spoilt++ {
			got := climb(100, limit, 16, spoilt).Viewers()
			if got.Max > float64(limit) || got.Median < 0.8*float64(limit) || spoilt < 0 && got.Median < 0.93*float64(limit) {
				t.Errorf("a limit of %d, run %d spoilt: found %+v", limit, spoilt, got)
			}
		}
	}
}

func TestStaircaseBounds(t *testing.T) {
	if s := climb(100, 1e9, 30, -1); s.Viewers().Max != mostCapacity || s.Limit() != LimitUnknown {
		t.Errorf("without a limit: %+v, %s", s.Viewers(), s.Limit())
	}
	if s := climb(100, 0, 30, -1); s.next(100) != 1 || s.Viewers().Max != 0 || s.Limit() != LimitUnknown {
		t.Errorf("a relay that always loses frames: %+v, %s, next %d", s.Viewers(), s.Limit(), s.next(100))
	}
}

func TestStaircaseLimit(t *testing.T) {
	for want, lossy := range map[string]Step{
		LimitLoad:     {RelayCores: 0.96, LoadCores: 0.99},
		LimitRelay:    {RelayCores: 0.99, LoadCores: 0.96},
		LimitErrors:   {Error: "timeout"},
		LimitDelivery: {RelayCores: 0.5, LoadCores: 0.5},
	} {
		if got := (Staircase{Steps: []Step{{}, {}, {Delivered: 1}, lossy}}).Limit(); got != want {
			t.Errorf("%+v: %s, want %s", lossy, got, want)
		}
	}
}

// TestCapacityTable: the ratio is rounded down, and claims no more than was found.
func TestCapacityTable(t *testing.T) {
	relay := func(name string, viewers int, then Step) Staircase {
		return Staircase{RelayAbout{Name: name}, []Step{{}, {}, {Viewers: viewers, Delivered: 1}, then}}
	}
	busyRelay, busyLoad := Step{RelayCores: 1}, Step{LoadCores: 1}
	r := CapacityReport{Relays: []Staircase{
		relay("ours", 399, busyRelay), relay("other", 200, busyRelay), relay("faster", 200, busyLoad), {Relay: RelayAbout{Name: "interrupted"}},
	}}
	want := "| ours | 399 |  | relay CPU |\n| other | 200 | 1.99 times as many | relay CPU |\n" +
		"| faster | 200 |  | load generator |\n| interrupted | unknown |  | not found yet |\n"
	if got := r.Table(); !strings.HasSuffix(got, want) {
		t.Errorf("got\n%s\nwant at its end\n%s", got, want)
	}
	r.Relays[0] = relay("ours", 399, busyLoad)
	if got := r.Table(); !strings.Contains(got, "| other | 200 | at least 1.99 times as many |") {
		t.Errorf("ours may serve more, but the table says\n%s", got)
	}
}
