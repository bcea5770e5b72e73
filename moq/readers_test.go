package moq

import (
	"bytes"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// countWakes adds n readers to the track "v" of b, and returns how often they were woken together.
func countWakes(t *testing.T, b *Broadcast, n int, relayed bool) (*atomic.Int64, []*Subscription) {
	t.Helper()
	wakes, subs := new(atomic.Int64), make([]*Subscription, n)
	for i := range subs {
		var err error
		if subs[i], err = b.Subscribe(TrackKey{Name: "v"}, SubscribeOptions{Relayed: relayed}, func() { wakes.Add(1) }); err != nil {
			t.Fatal(err)
		}
	}
	return wakes, subs
}

func createTrack(t *testing.T, cache *Cache) (*Broadcast, *TrackWriter) {
	t.Helper()
	b := NewBroadcast(cache, nil)
	w, err := b.Create("v", TrackInfo{MaxAge: time.Second, Timescale: 1000})
	mustSucceed(t, err)
	return b, w
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestForwardWakesViewersOnceForAFrame(t *testing.T) {
	const pieces = 20
	for _, tt := range []struct{ viewers, wakesEach int }{{fewViewers, pieces}, {fewViewers + 1, 1}, {100, 1}} {
		b, w := createTrack(t, NewCache(0))
		viewers, _ := countWakes(t, b, tt.viewers, false)
		relays, _ := countWakes(t, b, 10, true)
		g, err := w.Group(0)
		mustSucceed(t, err)
		for frame := range uint64(3) {
			mustSucceed(t, g.BeginFrame(frame, pieces))
			for piece := range pieces {
				_, err := g.Write([]byte{1})
				mustSucceed(t, err)
				if owed, want := g.Forward(), tt.wakesEach == 1 && piece < pieces-1; owed != want {
					t.Fatalf("%d viewers, piece %d: a flush is owed: %v, want %v", tt.viewers, piece, owed, want)
				}
			}
		}
		if got, want := viewers.Load(), int64(3*tt.viewers*tt.wakesEach); got != want {
			t.Errorf("%d viewers were woken %d times, want %d", tt.viewers, got, want)
		}
		if got := relays.Load(); got != 3*10*pieces {
			t.Errorf("10 relays were woken %d times, want once for each piece", got)
		}
	}
}

// A packet usually has the end of one frame and the start of the next.
func TestForwardWakesViewersForAFrameThatEndsInsideAPiece(t *testing.T) {
	b, w := createTrack(t, NewCache(0))
	viewers, _ := countWakes(t, b, 10, false)
	g, err := w.Group(0)
	mustSucceed(t, err)
	mustSucceed(t, g.BeginFrame(0, 0))
	mustSucceed(t, g.BeginFrame(1, 100))
	if g.Forward() || viewers.Load() != 10 {
		t.Errorf("%d of 10 viewers were woken", viewers.Load())
	}
}

// The test holds the locks of the track and of the cache, so a reader that takes one never returns.
func TestReadersThatKeepUpTakeNoSharedLock(t *testing.T) {
	cache := NewCache(0)
	b, w := createTrack(t, cache)
	_, subs := countWakes(t, b, 1, false)
	for sequence := range uint64(3 * recentGroups) {
		mustSucceed(t, w.WriteGroup(sequence, Frame{Timestamp: sequence, Payload: []byte("frame")}))
		w.t.mu.Lock()
		cache.mu.Lock()
		got := readNew(subs[0])
		cache.mu.Unlock()
		w.t.mu.Unlock()
		if got != 1 {
			t.Fatalf("group %d: read %d groups", sequence, got)
		}
	}
}

// readNew makes the calls of a session that has been woken, and returns how many groups it read.
func readNew(s *Subscription) (groups int) {
	for r, ok := s.NextInTime(); ok; r, ok = s.NextInTime() {
		for run, state, _ := r.Raw(); state == Open && len(run) > 0; {
			run, state, _ = r.Raw()
		}
		if r.Err() == nil && !s.Overdue(&r) && r.Indivisible() {
			groups++
		}
	}
	s.NextDatagram()
	if _, _, _, err := s.End(); err != nil {
		return 0
	}
	return groups
}

func TestLargeAudienceIsWokenInBatches(t *testing.T) {
	var jobs []func()
	o := NewOrigin(1, NewCache(0))
	o.WakeWith(func(job func()) { jobs = append(jobs, job) })
	b, w := createTrack(t, o.Cache())
	wakes, subs := countWakes(t, b, 3*wakeBatch, false)
	for sequence := range uint64(5) {
		mustSucceed(t, w.WriteGroup(sequence, Frame{}))
	}
	if wakes.Load() != 5*wakeBatch || len(jobs) != 2 {
		t.Fatalf("the writer woke %d readers and started %d jobs, want one batch five times and 2", wakes.Load(), len(jobs))
	}
	wakes.Store(0)
	subs[wakeBatch].Close()
	for _, job := range jobs {
		job()
	}
	if wakes.Load() != 2*wakeBatch-1 {
		t.Errorf("the jobs woke %d readers, want all %d that are still there", wakes.Load(), 2*wakeBatch-1)
	}
	for _, s := range subs {
		s.Close()
	}
	if n := len(w.t.viewers.batches); n != 0 {
		t.Errorf("%d batches are left without readers", n)
	}
}

func TestReadersBesideAWriterGetEveryByte(t *testing.T) {
	const groups, frames = 30, 5
	var running sync.WaitGroup
	o := NewOrigin(1, NewCache(0))
	o.WakeWith(running.Go)
	b, w := createTrack(t, o.Cache())
	countWakes(t, b, wakeBatch, false) // so that jobs wake the others
	payload := bytes.Repeat([]byte("0123456789"), 300)
	for range 4 {
		woken := make(chan struct{}, 1)
		s, err := b.Subscribe(TrackKey{Name: "v"}, SubscribeOptions{MaxAge: Unlimited}, func() {
			select {
			case woken <- struct{}{}:
			default:
			}
		})
		mustSucceed(t, err)
		running.Go(func() {
			var got []byte
			for range groups {
				r, ok := s.NextInTime()
				for ; !ok; r, ok = s.NextInTime() {
					<-woken
				}
				for state := Open; state == Open; {
					var p Part
					if p, state, ok, _ = r.Next(); !ok && state == Open {
						<-woken
					}
					got = append(got, p.Payload...)
				}
			}
			if !bytes.Equal(got, bytes.Repeat(payload, groups*frames)) {
				t.Errorf("read %d bytes that differ from the %d written", len(got), groups*frames*len(payload))
			}
		})
	}
	for sequence := range uint64(groups) {
		g, err := w.Group(sequence)
		mustSucceed(t, err)
		for range frames {
			mustSucceed(t, g.BeginFrame(sequence, uint64(len(payload))))
			for at := 0; at < len(payload); at += 100 {
				_, err := g.Write(payload[at : at+100])
				mustSucceed(t, err)
				g.Forward()
			}
		}
		mustSucceed(t, g.Close())
	}
	running.Wait()
}

// BenchmarkReaders shares the readers of one track between the processors. Compare the results of
// "-cpu 1,2". The writer's work, waking included, is part of the time.
func BenchmarkReaders(b *testing.B) {
	const readers = 16 * wakeBatch
	var running sync.WaitGroup
	f := newFanout(b, readers)
	f.w.t.cache.spawn = running.Go
	payload := make([]byte, 1000)
	for b.Loop() {
		if err := f.w.WriteGroup(f.next, Frame{Timestamp: 20 * f.next, Payload: payload}); err != nil {
			b.Fatal(err)
		}
		f.next++
		for at := 0; at < readers; at += wakeBatch {
			running.Go(func() {
				for _, s := range f.subs[at : at+wakeBatch] {
					if readNew(s) != 1 {
						b.Error("a reader missed its group")
					}
				}
			})
		}
		running.Wait()
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*readers), "ns/delivery")
}
