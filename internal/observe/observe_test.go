package observe

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

func TestWhichPathsAreMeasured(t *testing.T) {
	for path, want := range map[string]bool{
		"a/cam": true, "a/cam/.transcode.hang": true,
		"a/cam/.thumbnail.hang": false, "a/cam/.events.hang": false, "a/cam/.rewind": false, "a/cam/.rewind/.transcode.hang": false, ".stats/node": false,
	} {
		if got := isLiveMedia(path); got != want {
			t.Errorf("%s: %v, want %v", path, got, want)
		}
	}
}

func TestSampleCoversAPauseThatEndedItsBroadcast(t *testing.T) {
	paused := evidence.Load{PausedMs: 15_000}
	for _, c := range []struct {
		measured evidence.Sample
		load     evidence.Load
		lengthMs int64
	}{
		{evidence.Sample{From: 1000, To: 3000}, evidence.Load{}, 2000},
		{evidence.Sample{From: 1000, To: 3000}, paused, 17_000},
		{evidence.Sample{}, evidence.Load{}, 0},
		{evidence.Sample{}, paused, 17_000},
	} {
		if got := withLoad(c.measured, c.load, time.UnixMilli(1000), time.UnixMilli(18_000)); got.LengthMs() != c.lengthMs || got.Load != c.load {
			t.Errorf("got %+v, want a length of %d ms", got, c.lengthMs)
		}
	}
}

func TestLoadMeterCountsOnlyPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m LoadMeter
		ctx, stop := context.WithCancel(t.Context())
		go func() { _ = m.Run(ctx) }()
		synctest.Sleep(2 * time.Second)
		if got := m.Take(time.Now()).PausedMs; got != 0 {
			t.Errorf("paused for %d ms while it ran", got)
		}
		woken := time.Now().Add(3 * time.Second) // and Take runs before the next pulse
		if first, second := m.Take(woken).PausedMs, m.Take(woken).PausedMs; first != 3000 || second != 0 {
			t.Errorf("paused for %d and %d ms, want 3000 and 0", first, second)
		}
		stop()
		synctest.Wait()
		if got := m.Take(woken.Add(time.Minute)).PausedMs; got != 0 {
			t.Errorf("paused for %d ms after the end", got)
		}
	})
}
