package server

import (
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/recorder"
	"github.com/moqmesh/moqmesh/moq"
)

// busyRelay is the source of a broadcast whose track "data" loses groups. It answers fetches only when the test says so.
type busyRelay struct {
	mu      sync.Mutex
	data    *moq.TrackWriter
	fetches map[*moq.GroupWriter]bool
}

func (r *rig) busyRelay(path string) *busyRelay {
	b := &busyRelay{fetches: make(map[*moq.GroupWriter]bool)}
	r.origin.Publish(path, moq.NewBroadcast(moq.NewCache(0), b))
	synctest.Wait()
	return b
}

func (b *busyRelay) Open(w *moq.TrackWriter) {
	if w.Key().Name != "data" {
		w.Abort(moq.ErrNotFound)
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.data = w
	_ = w.SetInfo(moq.TrackInfo{MaxAge: 30 * time.Second, Timescale: 1000})
}

func (b *busyRelay) Fetch(_ moq.TrackKey, g *moq.GroupWriter, _ uint64, _ uint8) func() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fetches[g] = true
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.fetches, g)
	}
}

// send delivers the first of a group's two frames, and then the second, or else resets the group.
func (b *busyRelay) send(t *testing.T, number uint64, whole bool) {
	t.Helper()
	g, err := b.data.Group(number)
	check(t, err)
	check(t, g.WriteFrame(moq.Frame{Timestamp: number}))
	if synctest.Wait(); whole {
		check(t, g.WriteFrame(moq.Frame{Timestamp: number}))
		check(t, g.Close())
	} else {
		g.Abort(moq.ErrEvicted)
	}
	synctest.Wait()
}

func (b *busyRelay) open() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.fetches)
}

// answer completes the open fetches, and returns their number.
func (b *busyRelay) answer(t *testing.T) int {
	t.Helper()
	b.mu.Lock()
	fetches := b.fetches
	b.fetches = make(map[*moq.GroupWriter]bool)
	b.mu.Unlock()
	for g := range fetches {
		for range 2 {
			check(t, g.WriteFrame(moq.Frame{Timestamp: g.Sequence()}))
		}
		check(t, g.Close())
	}
	synctest.Wait()
	return len(fetches)
}

// A relay that is overloaded cuts groups of all broadcasts. Fetching them all at once would evict each before it is complete.
func TestOverloadCostsFewFetchesAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		var relays []*busyRelay
		for i := range 12 {
			relays = append(relays, r.busyRelay("cam"+strconv.Itoa(i)))
		}
		for i, b := range relays {
			for group := range uint64(20) {
				b.send(t, group, false)
			}
			if want := map[bool]int{true: 8}[i < 8]; b.open() != want {
				t.Fatalf("broadcast %d has %d fetches open, want %d", i, b.open(), want)
			}
		}
		for answered := 1; answered > 0; {
			answered = 0
			for _, b := range relays {
				answered += b.answer(t)
			}
		}
		if frames, lost := r.store.Counters.Frames.Load(), r.store.Counters.Lost.Load(); frames != 12*20*2 || lost > 0 {
			t.Errorf("when the overload is over, %d frames are stored and %d groups lost", frames, lost)
		}
	})
}

func TestOverloadLosesNothingInSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		b := r.busyRelay("cam")
		for group := range uint64(5) {
			b.send(t, group, true)
		}
		for group := uint64(5); group < 40; group += 2 { // every other one is skipped, and the rest is cut
			b.send(t, group, false)
		}
		b.send(t, 40, true)
		time.Sleep(20 * recorder.Patience)
		if lost := r.store.Counters.Lost.Load(); lost != 35 {
			t.Errorf("%d groups count as lost, want 35", lost)
		}
	})
}
