package ingress

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

func TestFlusher(t *testing.T) {
	const ms = time.Millisecond
	for name, tt := range map[string]struct {
		size, pieces int
		gap          time.Duration
		want         []time.Duration // when a viewer is woken
	}{
		"a frame that arrives quickly": {size: 8, pieces: 8, gap: ms, want: []time.Duration{7 * ms}},
		"a frame that arrives slowly":  {size: 10, pieces: 10, gap: 3 * ms, want: []time.Duration{10 * ms, 22 * ms, 27 * ms}},
		"a frame that stalls":          {size: 8, pieces: 3, gap: ms, want: []time.Duration{10 * ms}},
		"a frame in one piece":         {size: 1, pieces: 1, want: []time.Duration{0}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g, woken := watchedGroup(t)
				if err := g.BeginFrame(0, uint64(tt.size)); err != nil {
					t.Fatal(err)
				}
				var f Flusher
				for range tt.pieces {
					if _, err := g.Write([]byte{1}); err != nil {
						t.Fatal(err)
					}
					f.Flush(g)
					time.Sleep(tt.gap)
				}
				time.Sleep(time.Second)
				if got := woken(); !slices.Equal(got, tt.want) {
					t.Errorf("woken after %v, want %v", got, tt.want)
				}
			})
		})
	}
}

// watchedGroup returns a group with ten viewers, and a function that lists when one of them was woken.
func watchedGroup(t *testing.T) (*moq.GroupWriter, func() []time.Duration) {
	t.Helper()
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	w, err := b.Create("v", moq.TrackInfo{})
	if err != nil {
		t.Fatal(err)
	}
	var (
		mu    sync.Mutex
		times []time.Duration
	)
	start := time.Now()
	wake := func() {
		mu.Lock()
		defer mu.Unlock()
		times = append(times, time.Since(start))
	}
	for range 10 {
		if _, err := b.Subscribe(w.Key(), moq.SubscribeOptions{}, wake); err != nil {
			t.Fatal(err)
		}
		wake = nil
	}
	g, err := w.Group(0)
	if err != nil {
		t.Fatal(err)
	}
	return g, func() []time.Duration {
		mu.Lock()
		defer mu.Unlock()
		return times
	}
}
