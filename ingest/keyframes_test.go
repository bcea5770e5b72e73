package ingest

import (
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/media"
)

// TestKeyFrameWarnings: a fault gets one warning, and key frames that were lost get none.
func TestKeyFrameWarnings(t *testing.T) {
	const frame, end = 40, 30_000 // in milliseconds, as all times here
	packets := func(e *encoder) { lose(e, 1) }
	damage := func(e *encoder) { e.Warn(warnMessage) }
	for name, c := range map[string]struct {
		keys             []int64
		lostFrom, lostTo int64
		report           func(e *encoder) // of each lost frame
		want             []string
		interval         time.Duration
	}{
		"every 12 s":                {keys: []int64{0, 12_000, 24_000}, want: []string{warnKeys.Kind}, interval: 12 * time.Second},
		"only one":                  {keys: []int64{0}, want: []string{warnKeys.Kind}},
		"longer than at first":      {keys: keysAt(4000), want: []string{media.WarnLongGroup}, interval: 2 * time.Second},
		"much longer than at first": {keys: keysAt(4000, 6000, 8000), want: []string{warnKeys.Kind}, interval: 2 * time.Second},
		"one is lost":               {keysAt(), 26_000, 26_040, packets, []string{warnLoss.Kind}, 2 * time.Second},
		"one is damaged":            {keysAt(), 26_000, 26_040, damage, []string{media.WarnDamaged}, 2 * time.Second},
		"9 s are lost":              {keysAt(), 5400, 14_400, packets, []string{warnLoss.Kind}, 2 * time.Second},
		"longer after a loss":       {keysAt(20_000), 4000, 4040, packets, []string{warnLoss.Kind, media.WarnLongGroup}, 2 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e, _ := offline(t, slog.New(slog.DiscardHandler)).take(t.Context(), func() {})
				video := &media.Track{Video: true, Timescale: 1000, Init: []byte("init")}
				must(t, e.Tracks([]*media.Track{video}))
				for at := int64(0); at < end; at += frame {
					time.Sleep(frame * time.Millisecond)
					if at >= c.lostFrom && at < c.lostTo {
						c.report(e)
						continue
					}
					must(t, e.Sample(video, media.Sample{DTS: at, PTS: at, Key: slices.Contains(c.keys, at), Payload: []byte{1}}))
				}
				var got []string
				for _, w := range e.warnings.List() {
					got = append(got, w.Kind)
				}
				if interval := e.meter.keyInterval(); !slices.Equal(got, c.want) || interval != c.interval {
					t.Errorf("warnings %v at an interval of %v, want %v at %v", got, interval, c.want, c.interval)
				}
			})
		})
	}
}

// keysAt returns the times of a key frame every 2 s, in milliseconds, without some.
func keysAt(except ...int64) (all []int64) {
	for at := int64(0); at < 30_000; at += 2000 {
		if !slices.Contains(except, at) {
			all = append(all, at)
		}
	}
	return all
}
