package diskspace

import (
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
)

const gib = 1 << 30

var start = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

// follow feeds a trend with the free space at each step, and returns the times of the first and the last warning; -1 = none.
func follow(t *testing.T, until, step time.Duration, free func(time.Duration) float64) (first, last time.Duration) {
	t.Helper()
	var trend Trend
	first, last = -1, -1
	for at := time.Duration(0); at < until && free(at) > 0; at += step {
		if _, ok := trend.Forecast(start.Add(at), uint64(free(at)), 0); ok {
			if last = at; first < 0 {
				first = at
			}
		}
	}
	if len(trend.samples) > 500 {
		t.Errorf("%d samples are kept", len(trend.samples))
	}
	return first, last
}

func TestSteadyLossWarnsAheadWithinTheHorizon(t *testing.T) {
	for _, lasts := range []time.Duration{time.Minute, time.Hour, 10 * 24 * time.Hour} {
		step := max(2*time.Second, lasts/2000)
		first, last := follow(t, lasts, step, func(at time.Duration) float64 { return 100 * gib * (1 - float64(at)/float64(lasts)) })
		want := max(lasts/(reach+1), lasts-Horizon)
		if first < want-step || first > want+want/10+step || last < lasts-2*step {
			t.Errorf("full after %v: warned from %v to %v, want from %v to the end", lasts, first, last, want)
		}
	}
}

func TestNightlyShowsWarnBeforeTheLastOne(t *testing.T) {
	const day, show, shows = 24 * time.Hour, 2 * time.Hour, 20
	first, _ := follow(t, shows*day, 5*time.Minute, func(at time.Duration) float64 {
		return 5 * gib * (shows - float64(at/day) - min(float64(at%day)/float64(show), 1))
	})
	if first < (shows-6)*day || first > (shows-3)*day {
		t.Errorf("the first warning came after %v, want it 3 to 6 shows before the disk is full", first)
	}
}

func TestNoTrendNoWarning(t *testing.T) {
	for name, free := range map[string]func(time.Duration) float64{
		"one large file": func(at time.Duration) float64 { return 100*gib - 90*gib*float64(min(at/time.Minute, 1)) },
		"a short burst":  func(at time.Duration) float64 { return 100*gib - 100e6*min(at.Seconds(), 60) },
		"deleted hourly": func(at time.Duration) float64 { return 50*gib - 1e6*(at%time.Hour).Seconds() },
	} {
		if first, _ := follow(t, 3*time.Hour, 10*time.Second, free); first >= 0 {
			t.Errorf("%s: a warning after %v", name, first)
		}
	}
}

func TestWatchFromFillingToFullToCured(t *testing.T) {
	w, now := Watch{Key: "store"}, start
	report := func(free, reserve uint64) (c condition.Condition) {
		now = now.Add(10 * time.Second)
		r := w.Report(now, Space{Free: free, Size: 100 * gib}, reserve)
		if len(r.Disks) != 1 || r.Disks[0].Free != free || len(r.Conditions) > 1 {
			t.Fatalf("report %+v", r)
		}
		if len(r.Conditions) > 0 {
			c = r.Conditions[0]
		}
		return c
	}
	report(50*gib, 0)
	report(45*gib, 0)
	if c := report(40*gib, 10*gib); c.Code != condition.DiskFilling || !strings.Contains(c.Detail, "40.0 GiB of 100.0 GiB free; at this rate only retention.min_free") {
		t.Errorf("while it fills: %+v", c)
	}
	for _, step := range []struct {
		free uint64
		want condition.Code
	}{{fullBelow - 1, condition.DiskFull}, {fullBelow + 1, condition.DiskFull}, {45 * gib, ""}} {
		if c := report(step.free, 0); c.Code != step.want {
			t.Errorf("with %d bytes: %+v, want %q", step.free, c, step.want)
		}
	}
}
