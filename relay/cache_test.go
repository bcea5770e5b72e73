package relay

import (
	"errors"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/relay/conf"
)

func TestCapacity(t *testing.T) {
	const mib = 1 << 20
	for name, tc := range map[string]struct{ bound, headroom, used, available, want int64 }{
		"nothing set":                   {0, 0, 5 * mib, 9 * mib, 0},
		"a bound alone":                 {7 * mib, 0, 5 * mib, 0, 7 * mib},
		"room to grow":                  {0, 10 * mib, 5 * mib, 30 * mib, 25 * mib},
		"exactly the headroom is free":  {0, 10 * mib, 5 * mib, 10 * mib, 5 * mib},
		"less than the headroom":        {0, 10 * mib, 5 * mib, 8 * mib, 3 * mib},
		"nothing is left":               {0, 10 * mib, 5 * mib, 1 * mib, minCapacity},
		"headroom above the memory":     {0, 1000 * mib, 0, 30 * mib, minCapacity},
		"the bound is the lesser":       {20 * mib, 10 * mib, 5 * mib, 30 * mib, 20 * mib},
		"the headroom is the lesser":    {30 * mib, 10 * mib, 5 * mib, 30 * mib, 25 * mib},
		"a bound below the least to do": {mib / 2, 10 * mib, 0, 0, mib / 2},
	} {
		if got := capacity(tc.bound, tc.headroom, tc.used, tc.available); got != tc.want {
			t.Errorf("%s: %d, want %d", name, got, tc.want)
		}
	}
}

// What a relay takes in at once after its start is as young as what comes later.
func TestCacheAtTheStart(t *testing.T) {
	r, err := New(testConfig(), Options{})
	if err != nil {
		t.Fatal(err)
	}
	w, err := moq.NewBroadcast(r.cache, nil).Create("video", moq.DefaultTrackInfo)
	if err != nil {
		t.Fatal(err)
	}
	for i := range uint64(2) {
		if err := w.WriteGroup(i, moq.Frame{Payload: []byte("a")}); err != nil {
			t.Fatal(err)
		}
	}
	r.cache.Advance(time.Now())
	if s := r.cache.Stats(); s.Expired > 0 {
		t.Errorf("%d of 2 groups are dropped with the first second", s.Expired)
	}
}

// When memory becomes scarce the cache gives back what is missing, and no more; when
// it is there again the cache may grow.
func TestGovernorShrinksTheCache(t *testing.T) {
	cfg := testConfig()
	cfg.Cache = conf.Cache{Headroom: config.Amount{Bytes: 100 << 20}}
	r, err := New(cfg, Options{})
	if err != nil {
		t.Fatal(err)
	}
	b := moq.NewBroadcast(r.cache, nil)
	w, err := b.Create("video", moq.TrackInfo{MaxAge: moq.Unlimited, Timescale: 1000})
	if err != nil {
		t.Fatal(err)
	}
	r.cache.Advance(time.Now())
	for i := range uint64(32) {
		if err := w.WriteGroup(i, moq.Frame{Timestamp: i, Payload: make([]byte, 256<<10)}); err != nil {
			t.Fatal(err)
		}
	}
	before := r.cache.Stats().Used
	var g governor
	govern := func(available uint64) moq.CacheStats {
		r.memory = func() (proc.Memory, error) { return proc.Memory{Total: 1 << 30, Available: available}, nil }
		g.govern(r)
		r.cache.Advance(time.Now().Add(5 * time.Second)) // the groups are no longer in use
		return r.cache.Stats()
	}
	if s := govern(200 << 20); s.Evicted != 0 || s.Used < before {
		t.Errorf("with memory to spare: %+v, had %d bytes", s, before)
	}
	const missing = 4 << 20
	if s := govern(100<<20 - missing); s.Used > before-missing || s.Used < before-missing-(512<<10) {
		t.Errorf("with %d bytes too few: %d in use of %d before", missing, s.Used, before)
	}
	if s := govern(200 << 20); s.Capacity <= before {
		t.Errorf("with memory again: capacity %d, want above %d", s.Capacity, before)
	}
	r.memory = func() (proc.Memory, error) { return proc.Memory{}, errors.New("no /proc") }
	if g.govern(r); r.cache.Stats().Capacity != 0 {
		t.Errorf("without a reading: capacity %d, want no bound", r.cache.Stats().Capacity)
	}
}

// What is configured is aimed for, as long as the rest of the relay and its garbage have their place: a process that
// takes more than its control group grants is killed, with all its viewers.
func TestCacheLeavesRoomForGarbage(t *testing.T) {
	const mib = 1 << 20
	cfg := testConfig()
	r, err := New(cfg, Options{})
	if err != nil {
		t.Fatal(err)
	}
	r.memory = func() (proc.Memory, error) { return proc.Memory{Total: 400 * mib, Available: 400 * mib}, nil }
	heap := proc.Heap{Percent: 100, Limit: 1 << 62}
	r.heap = func() proc.Heap { return heap }
	var g governor
	for _, tt := range []struct {
		what          string
		configured    config.Amount
		set           func()
		want, ceiling int64 // MiB
	}{
		{"garbage may take as much as what is in use", config.Amount{Percent: 75}, func() {}, 150, 200},
		{"a bound that fits", config.Amount{Percent: 25}, func() {}, 100, 200},
		{"no bound", config.Amount{}, func() {}, 150, 200},
		{"sessions take 50 MiB", config.Amount{Percent: 75}, func() { heap.Live, heap.Collection = 50*mib, 1 }, 112, 200},
		{"what came since the last collection is the cache's", config.Amount{Percent: 75}, func() { heap.Live = 90 * mib }, 112, 200},
		{"a limit holds the garbage down", config.Amount{Percent: 75}, func() { heap.Limit = 360 * mib }, 198, 265},
		{"sessions take all", config.Amount{Percent: 75}, func() { heap.Live, heap.Collection = 500*mib, 2 }, 1, 200},
	} {
		tt.set()
		next := *r.cfg.Load()
		next.Cache.Capacity = tt.configured
		r.cfg.Store(&next)
		g.govern(r)
		if s := r.cache.Stats(); s.Capacity/mib != tt.want || s.Ceiling/mib != tt.ceiling {
			t.Errorf("%s: %d MiB below a ceiling of %d, want %d below %d", tt.what, s.Capacity/mib, s.Ceiling/mib, tt.want, tt.ceiling)
		}
	}
}

func TestSessionsLowerTheCeiling(t *testing.T) {
	for sessions, want := range map[int64]int64{0: 500, 200: 300, 500: 250} {
		if got := minCeiling(1000, sessions); got != want {
			t.Errorf("minCeiling(1000, %d) = %d, want %d", sessions, got, want)
		}
	}
}
