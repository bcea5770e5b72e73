package moq

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

type bubbleClock struct{}

func (bubbleClock) Now() time.Time                      { return time.Now() }
func (bubbleClock) AfterFunc(d time.Duration, f func()) { time.AfterFunc(d, f) }

func objectPayload(id uint64) []byte {
	return bytes.Repeat([]byte{byte(id)}, []int{9000, 3, 0, 300, 40}[id%5])
}

// objectSender writes the objects of one stream in pieces.
type objectSender struct {
	feed  *TrackWriter
	group uint64
	h     Subgroup
	ids   []uint64
	w     *GroupWriter
	rest  []byte
}

// step returns false when the stream has ended.
func (s *objectSender) step(r *rand.Rand) bool {
	var err error
	switch {
	case s.w == nil:
		s.h.First = s.ids[0]
		s.w, err = s.feed.Subgroup(s.group, s.h, bubbleClock{})
		return err == nil
	case len(s.rest) > 0:
		n := min(len(s.rest), 1+r.IntN(6000))
		_, err = s.w.Write(s.rest[:n])
		s.rest = s.rest[n:]
	case len(s.ids) > 0:
		s.rest = objectPayload(s.ids[0])
		err = s.w.BeginObject(s.group*100, uint64(len(s.rest)), Object{ID: s.ids[0]})
		s.ids = s.ids[1:]
	default:
		_ = s.w.Close() // readers notice a failure
		return false
	}
	if s.w.Flush(); err != nil {
		s.w.Abort(err)
	}
	return err == nil
}

// twoFeeds returns both feeds of a protected track, and a subscription for each view.
func twoFeeds(t *testing.T) (b *Broadcast, feeds [2]*TrackWriter, frames, objects *Subscription) {
	b = NewBroadcast(NewCache(0), nil)
	w, err := b.Create("v", DefaultTrackInfo)
	if err != nil {
		t.Fatal(err)
	}
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	frames = w.t.subscribeLocked(SubscribeOptions{MaxAge: Unlimited}, nil)
	objects = w.t.subscribeLocked(SubscribeOptions{MaxAge: Unlimited, Objects: true}, nil)
	return b, [2]*TrackWriter{w, w.t.feeds.open(nil, feedSecond)}, frames, objects
}

// partReader collects the payloads of all that a subscription returns, as they arrive.
type partReader struct {
	sub     *Subscription
	readers []*GroupReader
	ids     map[*GroupReader]uint64
	got     map[uint64][]byte
	starts  int
}

func (p *partReader) poll() {
	if p.got == nil {
		p.got, p.ids = make(map[uint64][]byte), make(map[*GroupReader]uint64)
	}
	for r, ok := p.sub.NextInTime(); ok; r, ok = p.sub.NextInTime() {
		p.readers = append(p.readers, new(r))
	}
	p.readers = slices.DeleteFunc(p.readers, func(r *GroupReader) bool {
		for {
			part, state, ok, _ := r.Next() // an aborted one stays
			if !ok {
				return state == Done
			}
			if part.Start {
				p.ids[r] = part.ID()
				p.starts++
			}
			p.got[p.ids[r]] = append(p.got[p.ids[r]], part.Payload...)
		}
	})
}

// Two feeds write the same subgroups in any order, and one of them breaks streams off. Both views get each object once.
func TestTwoFeedsOfObjects(t *testing.T) {
	for seed := range uint64(500) {
		synctest.Test(t, func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			_, feeds, frames, objects := twoFeeds(t)
			count, layers := 1+r.Uint64N(12), 1+r.Uint64N(12)
			var streams []*objectSender
			for n := range 2 * min(count, layers) {
				s := &objectSender{feed: feeds[n%2], h: Subgroup{ID: n / 2, EndsGroup: (count-1)%layers == n/2}}
				for id := n / 2; id < count; id += layers {
					s.ids = append(s.ids, id)
				}
				streams = append(streams, s)
			}
			views := []*partReader{{sub: frames}, {sub: objects}}
			for len(streams) > 0 {
				i := r.IntN(len(streams))
				s := streams[i]
				broken := s.feed == feeds[seed%2] && s.w != nil && r.IntN(6) == 0
				if broken {
					s.w.Abort(ErrCancelled)
				}
				if broken || !s.step(r) {
					streams = slices.Delete(streams, i, i+1)
				}
				views[r.IntN(2)].poll()
			}
			for i, view := range views {
				if view.poll(); view.starts != int(count) || len(view.readers) > 0 {
					t.Fatalf("seed %d, view %d: %d of %d objects, %d streams without FIN", seed, i, view.starts, count, len(view.readers))
				}
				for id := range count {
					if !bytes.Equal(view.got[id], objectPayload(id)) {
						t.Fatalf("seed %d, view %d: object %d has the wrong payload", seed, i, id)
					}
				}
			}
		})
	}
}

// Whatever feeds write, lawful or not, nothing panics or hangs, and all memory is given back.
func TestObjectsInDisorder(t *testing.T) {
	for seed := range uint64(2000) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { disorder(t, seed) }) })
	}
}

func disorder(t *testing.T, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 1))
	b, feeds, frames, objects := twoFeeds(t)
	track, views := feeds[0].t, []*partReader{{sub: frames}, {sub: objects}}
	var writers []*GroupWriter
	add := func(w *GroupWriter, _ error) {
		if w != nil {
			writers = append(writers[max(0, len(writers)-3):], w)
		}
	}
	maybe := func() bool { return r.IntN(4) == 0 }
	for step := range uint64(300) { // errors are expected
		feed, group, size := feeds[r.IntN(2)], step/100+r.Uint64N(5)/4, r.Uint64N(3)
		o := Object{ID: r.Uint64N(6), Gap: r.Uint64N(2)}
		if size == 0 && maybe() {
			o.Status = []ObjectStatus{StatusDoesNotExist, StatusEndOfGroup}[r.IntN(2)]
		}
		var w *GroupWriter
		if len(writers) > 0 {
			w = writers[r.IntN(len(writers))]
		}
		switch n := r.IntN(100); {
		case n < 10:
			add(feed.Subgroup(group, Subgroup{ID: o.Gap, First: o.ID / 2, EndsGroup: maybe(), Joined: maybe()}, bubbleClock{}))
		case n < 12:
			add(feed.GroupAt(group, r.IntN(2)))
		case n < 15:
			add(feed.Head(group, o.ID), nil)
		case n < 18:
			o.Datagram, o.EndsGroup = true, maybe()
			_ = feed.WriteObjectDatagram(Datagram{Sequence: group, Payload: make([]byte, size), Object: &o}, bubbleClock{})
		case n < 20:
			drainFetch(track, group, o.ID)
		case n < 21 && maybe():
			feed.Idle()
		case n < 22 || w == nil:
			time.Sleep(300 * time.Millisecond)
		case n < 50:
			if w.stream != nil {
				o.ID = w.stream.next + r.Uint64N(5)/3
			}
			_ = w.BeginObject(group*4000, size, o)
		case n < 53:
			_ = w.BeginFrame(group*4000, size)
		case n < 80:
			_, _ = w.Write([]byte{1})
		case n < 92:
			w.Flush()
		case n < 96:
			_ = w.Close()
		default:
			w.leave(ErrCancelled, maybe())
		}
		views[r.IntN(2)].poll()
	}
	if maybe() {
		feeds[0].Finish()
	}
	b.Close(ErrClosed)
	b.cache.Advance(time.Now())
	b.cache.Advance(time.Now().Add(time.Hour))
	track.mu.Lock()
	defer track.mu.Unlock()
	if used := b.cache.Stats().Used; used != 0 || len(track.arrivals) > 0 {
		t.Errorf("%d bytes and %d arrivals are left", used, len(track.arrivals))
	}
}

func drainFetch(t *Track, group, first uint64) {
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	f, err := t.FetchObjects(ctx, group, first, 9, 0)
	if err != nil {
		return
	}
	defer f.Close()
	for {
		if _, state, ok, _ := f.Next(); state != Open || !ok && f.Wait(ctx) != nil {
			return
		}
	}
}

// A group of one subgroup is stored once.
func TestPlainSubgroupSharesItsStorage(t *testing.T) {
	b, feeds, _, _ := twoFeeds(t)
	w, err := feeds[0].Subgroup(0, Subgroup{EndsGroup: true}, bubbleClock{})
	for n := 0; n < 100 && err == nil; n++ {
		err = w.WriteFrame(Frame{Payload: make([]byte, 2000)})
	}
	if used := b.cache.Stats().Used; err != nil || used < 200_000 || used > 250_000 {
		t.Errorf("200 kB take %d bytes (%v)", used, err)
	}
}

// writeCatalog writes group 0 as a publisher does that does not mark its end.
func writeCatalog(t *testing.T, feed *TrackWriter) {
	t.Helper()
	w, err := feed.Subgroup(0, Subgroup{Priority: DefaultTrackInfo.Priority}, bubbleClock{})
	if err == nil {
		err = w.WriteFrame(Frame{Payload: []byte("{}")})
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		t.Error(err)
	}
}

func TestFetchOfAGroupWithoutAnEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, feeds, _, _ := twoFeeds(t)
		writeCatalog(t, feeds[0])
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		f, err := feeds[0].t.Fetch(ctx, 0, 0, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		for _, want := range []string{"{}", ""} {
			if got, _, err := f.ReadFrame(ctx); err != nil || string(got.Payload) != want {
				t.Errorf("got %q (%v), want %q", got.Payload, err, want)
			}
		}
	})
}

// The catalog has come over a route that carries only frames.
func TestOpenCatalogSurvivesARouteWithObjects(t *testing.T) {
	_, feeds, frames, _ := twoFeeds(t)
	w, err := feeds[0].Group(0)
	if err != nil || w.WriteFrame(Frame{Payload: []byte("{}")}) != nil {
		t.Fatal("the catalog is not written")
	}
	feeds[0].leave()
	writeCatalog(t, feeds[1])
	if r, ok := frames.Next(); !ok || r.Err() != nil {
		t.Error("the catalog is gone")
	}
}

// Frames would add a timestamp to these objects, and change their priority.
func TestSecondRouteDoesNotFlatten(t *testing.T) {
	for o, want := range map[*Object]error{
		{Stamped: true, Priority: DefaultTrackInfo.Priority}: nil,
		{Priority: DefaultTrackInfo.Priority}:                ErrDuplicate,
		{Stamped: true, Priority: 1}:                         ErrDuplicate,
	} {
		_, feeds, _, _ := twoFeeds(t)
		w, err := feeds[0].Subgroup(0, Subgroup{Priority: o.Priority, EndsGroup: true}, bubbleClock{})
		if err != nil || w.BeginObject(0, 0, *o) != nil || w.Close() != nil {
			t.Fatal("the object is not written")
		}
		if _, err := feeds[1].Group(1); err != want {
			t.Errorf("after %+v the second feed gets %v, want %v", *o, err, want)
		}
	}
}

func TestBetterRouteBringsTheProperties(t *testing.T) {
	_, feeds, _, _ := twoFeeds(t)
	want := TrackProperties{Encoded: "all", Extended: true}
	for _, p := range []TrackProperties{{Encoded: "some"}, want, {Encoded: "some"}} {
		feeds[1].SetProperties(p)
	}
	if got, _ := feeds[0].t.Properties(); got != want {
		t.Errorf("the track has %+v, want %+v", got, want)
	}
}

// A viewer who is promised that group would wait for it.
func TestGroupWithoutItsStartIsNotPromised(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, feeds, frames, _ := twoFeeds(t)
		feeds[0].SetStart(4)
		for group, h := range map[uint64]Subgroup{4: {ID: 3, First: 3, Joined: true}, 5: {}} {
			w, err := feeds[0].Subgroup(group, h, bubbleClock{})
			if err != nil || w.WriteFrame(Frame{}) != nil {
				t.Fatal("the object is not written")
			}
		}
		if first, _, _ := frames.First(); first != 5 {
			t.Errorf("the first group is %d, want 5", first)
		}
	})
}

// After a reset upstream, one route resumes a subgroup while the other is still at its start.
func TestSubgroupThatResumesOnAnotherRoute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, feeds, _, objects := twoFeeds(t)
		view, r := partReader{sub: objects}, rand.New(rand.NewPCG(0, 0))
		for _, s := range []*objectSender{
			{feed: feeds[0], h: Subgroup{ID: 1, Partial: true}, ids: []uint64{3, 5}},
			{feed: feeds[1], h: Subgroup{ID: 1}, ids: []uint64{1, 3, 5}},
		} {
			for s.step(r) {
			}
		}
		view.poll()
		time.Sleep(2 * overlap)
		if view.starts != 3 || len(view.readers) != 1 || view.readers[0].Err() == nil {
			t.Errorf("%d objects and %d unfinished streams, want 3 and one that is reset", view.starts, len(view.readers))
		}
	})
}
