package moq

import (
	"slices"
	"testing"
	"time"
)

// TestLag feeds a meter with the milliseconds of media that arrive in each sample; -1 = no data.
func TestLag(t *testing.T) {
	repeat := func(n int, steps ...int) []int { return slices.Repeat(steps, n) }
	for name, c := range map[string]struct {
		steps []int
		after time.Duration // when the lag exceeds maxLag; 0 = never
	}{
		"real time":                {repeat(600, 100), 0},
		"a slow clock":             {repeat(6000, 95), 0},
		"one frame a second":       {repeat(60, -1, -1, -1, -1, -1, -1, -1, -1, -1, 1000), 0},
		"reordered frames":         {repeat(200, 200, -33, 133), 0},
		"a pause with the clock":   {slices.Concat(repeat(50, -1), []int{5100}, repeat(50, 100)), 0},
		"a pause without it":       {slices.Concat(repeat(50, -1), repeat(50, 100)), 0},
		"a hiccup":                 {slices.Concat(repeat(8, -1), repeat(4, 300), repeat(50, 100)), 0},
		"60 %":                     {repeat(50, 60), 1500 * time.Millisecond},
		"60 % in bursts":           {repeat(20, -1, -1, 180), 1800 * time.Millisecond},
		"only newer groups arrive": {repeat(50, 0), 600 * time.Millisecond},
	} {
		m, reached, after := meter{known: true, reached: 1000}, 1000, time.Duration(0)
		for i, step := range c.steps {
			if step != -1 {
				m.bytes, reached = 1, reached+step
			}
			if m.take(sampleEvery, uint64(reached), 1000) > maxLag {
				after = time.Duration(i+1) * sampleEvery
				break
			}
		}
		if after != c.after {
			t.Errorf("%s: too slow after %v, want %v", name, after, c.after)
		}
	}
}

// Data that arrives while the timestamps stand still is lag only if it is live media.
func TestLagNeedsLiveTimestamps(t *testing.T) {
	for name, c := range map[string]struct {
		timestamp    uint64
		replay, slow bool
	}{
		"live media":                     {5000, false, true},
		"a catalog that is repeated":     {0, false, false},
		"a replay that is being fetched": {5000, true, false},
	} {
		b := NewBroadcast(NewCache(0), nil)
		b.replay.Store(c.replay)
		w, err := b.Create("track", TrackInfo{Timescale: 1000})
		if err != nil {
			t.Fatal(err)
		}
		sub, err := b.Subscribe(TrackKey{Name: "track"}, SubscribeOptions{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		var lag time.Duration
		for group := range uint64(20) {
			if err := w.WriteGroup(group, Frame{Timestamp: c.timestamp, Payload: []byte("x")}); err != nil {
				t.Fatal(err)
			}
			b.tracks[TrackKey{Name: "track"}].meter.bytes = 1
			lag = b.sample(sampleEvery, false).lag
		}
		if sub.Close(); lag > maxLag != c.slow {
			t.Errorf("%s: a lag of %v", name, lag)
		}
	}
}
