package moq

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// newTestTrack returns a local track with timestamps in milliseconds.
func newTestTrack(t *testing.T, maxAge time.Duration) (*Broadcast, *TrackWriter) {
	t.Helper()
	b := NewBroadcast(NewCache(0), nil)
	w, err := b.Create("video", TrackInfo{MaxAge: maxAge, Timescale: 1000})
	if err != nil {
		t.Fatal(err)
	}
	return b, w
}

func subscribe(t *testing.T, b *Broadcast, o SubscribeOptions) *Subscription {
	t.Helper()
	s, err := b.Subscribe(TrackKey{Name: "video"}, o, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

// one writes a group of one frame whose payload is its sequence.
func one(t *testing.T, w *TrackWriter, sequence, timestamp uint64) {
	t.Helper()
	if err := w.WriteGroup(sequence, Frame{Timestamp: timestamp, Payload: fmt.Append(nil, sequence)}); err != nil {
		t.Fatalf("group %d: %v", sequence, err)
	}
}

// served returns the sequences that a subscription delivers now.
func served(s *Subscription) []uint64 {
	list := []uint64{}
	for r, ok := s.Next(); ok; r, ok = s.Next() {
		list = append(list, r.Sequence())
	}
	return list
}

func TestStartRules(t *testing.T) {
	for _, tt := range []struct {
		name  string
		opts  SubscribeOptions
		first []uint64 // of groups 0 to 4 at 0, 1000 … 4000 ms
		then  []uint64 // after groups 2 (late) and 6
	}{
		{"latest", SubscribeOptions{MaxAge: Unlimited}, []uint64{4}, []uint64{6}},
		{"latest, live edge only", SubscribeOptions{}, []uint64{4}, []uint64{6}},
		{"fresh, all", SubscribeOptions{MaxAge: Unlimited, Start: Start{Kind: StartFresh}}, []uint64{0, 1, 3, 4}, []uint64{2, 6}},
		// Group 3 lasts until 4000, the edge: its age is 0. Group 1 lasts until 3000.
		{"fresh, 1.5 s", SubscribeOptions{MaxAge: 1500 * time.Millisecond, Start: Start{Kind: StartFresh}}, []uint64{1, 3, 4}, []uint64{6}},
		{"fresh, live edge only", SubscribeOptions{Start: Start{Kind: StartFresh}}, []uint64{4}, []uint64{6}},
		{"at 3", SubscribeOptions{MaxAge: Unlimited, Start: Start{Kind: StartAt, Group: 3}}, []uint64{3, 4}, []uint64{6}},
		{"at 9", SubscribeOptions{MaxAge: Unlimited, Start: Start{Kind: StartAt, Group: 9}}, []uint64{}, []uint64{}},
		{"up to 3", SubscribeOptions{MaxAge: Unlimited, Start: Start{Kind: StartFresh}, End: Limit{Set: true, V: 3}}, []uint64{0, 1, 3}, []uint64{2}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			b, w := newTestTrack(t, time.Hour)
			for _, n := range []uint64{0, 1, 3, 4} {
				one(t, w, n, n*1000)
			}
			s := subscribe(t, b, tt.opts)
			if diff := cmp.Diff(tt.first, served(s)); diff != "" {
				t.Errorf("at first (-want +got):\n%s", diff)
			}
			one(t, w, 2, 2000)
			one(t, w, 6, 6000)
			if diff := cmp.Diff(tt.then, served(s)); diff != "" {
				t.Errorf("then (-want +got):\n%s", diff)
			}
		})
	}
}

// TestEndPauses: a subscription pauses at its end group, and continues if that is raised.
func TestEndPauses(t *testing.T) {
	b, w := newTestTrack(t, time.Hour)
	o := SubscribeOptions{MaxAge: Unlimited, Start: Start{Kind: StartFresh}, End: Limit{Set: true, V: 1}}
	s := subscribe(t, b, o)
	for n := range uint64(4) {
		one(t, w, n, n)
	}
	w.Finish()
	if diff := cmp.Diff([]uint64{0, 1}, served(s)); diff != "" {
		t.Errorf("under the cap (-want +got):\n%s", diff)
	}
	if _, _, complete, _ := s.End(); complete {
		t.Error("complete while groups are parked")
	}
	o.End.V = 2
	s.Update(o)
	if diff := cmp.Diff([]uint64{2}, served(s)); diff != "" {
		t.Errorf("cap raised (-want +got):\n%s", diff)
	}
	o.End = Limit{}
	s.Update(o)
	if diff := cmp.Diff([]uint64{3}, served(s)); diff != "" {
		t.Errorf("cap gone (-want +got):\n%s", diff)
	}
	if end, known, complete, err := s.End(); end != 4 || !known || !complete || err != nil {
		t.Errorf("End() = %d, %v, %v, %v, want 4, true, true, nil", end, known, complete, err)
	}
}

// TestParkedGroupsThatAreGone: groups above the end that were removed do not delay the end of the
// track.
func TestParkedGroupsThatAreGone(t *testing.T) {
	b, w := newTestTrack(t, 100*time.Millisecond)
	o := SubscribeOptions{MaxAge: Unlimited, Start: Start{Kind: StartFresh}, End: Limit{Set: true, V: 0}}
	s := subscribe(t, b, o)
	one(t, w, 0, 0)
	one(t, w, 1, 100)
	served(s)
	one(t, w, 2, 200)
	one(t, w, 3, 300) // drops group 1
	served(s)
	w.Finish()
	b.Close(ErrClosed)
	b.cache.Advance(time.Unix(1, 0))
	b.cache.Advance(time.Unix(1, 0).Add(CacheExpiry)) // drops the others
	if s := b.cache.Stats(); s.Groups != 0 {
		t.Fatalf("%d groups left", s.Groups)
	}
	if _, _, complete, err := s.End(); !complete || err != nil {
		t.Errorf("complete %v, %v, want the end", complete, err)
	}
}

// TestTrackKeepsItsAge: groups older than the track's maximum age are dropped, and their readers
// get an error.
func TestTrackKeepsItsAge(t *testing.T) {
	b, w := newTestTrack(t, 2*time.Second)
	s := subscribe(t, b, SubscribeOptions{MaxAge: Unlimited, Start: Start{Kind: StartFresh}})
	one(t, w, 0, 0)
	r, ok := s.Next()
	if !ok {
		t.Fatal("no group")
	}
	for n := uint64(1); n <= 3; n++ {
		one(t, w, n, n*1000)
	}
	if _, state, err := r.Raw(); state != Aborted || err != ErrExpired {
		t.Errorf("group 0 is %v, %v, want expired", state, err)
	}
	if got := b.cache.Stats().Groups; got != 3 {
		t.Errorf("%d groups kept, want 3", got)
	}
}

func TestReadersOfAllDialects(t *testing.T) {
	b, w := newTestTrack(t, time.Hour)
	s := subscribe(t, b, SubscribeOptions{MaxAge: Unlimited})
	g, err := w.Group(7)
	if err != nil {
		t.Fatal(err)
	}
	g.BeginFrame(1000, 5)
	g.Write([]byte("he"))
	g.Flush()
	raw, ok := s.Next()
	if !ok {
		t.Fatal("no group")
	}
	parts := raw
	run, state, err := raw.Raw()
	if want := "\x47\xd0\x05he"; string(run) != want || state != Open || err != nil {
		t.Errorf("Raw() = %x, %v, %v, want %x", run, state, err, want)
	}
	p, _, ok, _ := parts.Next()
	want := Part{Group: 7, Start: true, Timestamp: 1000, Size: 5, Payload: []byte("he")}
	if diff := cmp.Diff(want, p); !ok || diff != "" {
		t.Errorf("Next() (-want +got):\n%s", diff)
	}
	if _, _, ok, _ := parts.Next(); ok {
		t.Error("Next() has something while the frame is not complete")
	}
	g.Write([]byte("llo"))
	g.BeginFrame(990, 0)
	g.Close()
	var rest []byte
	for state = Open; state == Open; { // a run ends with its chunk
		run, state, _ = raw.Raw()
		rest = append(rest, run...)
	}
	if want := "llo\x13\x00"; string(rest) != want || state != Done {
		t.Errorf("Raw() = %x, %v, want %x, done", rest, state, want)
	}
	p, state, _, _ = parts.Next()
	if string(p.Payload) != "llo" || p.Start || state != Open {
		t.Errorf("Next() = %+v, %v, want the rest, and more to come", p, state)
	}
	p, state, _, _ = parts.Next()
	if !p.Start || p.Previous != 1000 || p.Timestamp != 990 || p.Index != 1 || state != Done {
		t.Errorf("Next() = %+v, %v, want frame 1 after 1000, and that it is the last", p, state)
	}
	if _, state, ok, _ := parts.Next(); ok || state != Done {
		t.Errorf("at the end: %v, %v", ok, state)
	}
}

// TestWaitForTheRestOfAFrame: a reader of raw bytes is woken for each piece.
func TestWaitForTheRestOfAFrame(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, w := newTestTrack(t, time.Hour)
		s := subscribe(t, b, SubscribeOptions{})
		g, _ := w.Group(0)
		g.BeginFrame(0, 2)
		g.Write([]byte("a"))
		g.Flush()
		r, _ := s.Next()
		r.Raw()
		woken := make(chan error, 1)
		go func() { woken <- r.Wait(context.Background()) }()
		synctest.Wait()
		if len(woken) > 0 {
			t.Error("woken for nothing")
		}
		g.Write([]byte("b"))
		g.Flush()
		synctest.Wait()
		if len(woken) == 0 {
			t.Error("not woken")
		}
		if run, _, _ := r.Raw(); string(run) != "b" {
			t.Errorf("Raw() = %q, want b", run)
		}
		g.Close()
		<-woken
	})
}

func TestGroupWriterRefuses(t *testing.T) {
	_, w := newTestTrack(t, time.Hour)
	g, _ := w.Group(0)
	if err := g.BeginFrame(1<<62, 1); err != ErrTimestamp {
		t.Errorf("timestamp 2^62: %v", err)
	}
	if err := g.BeginFrame(0, MaxFrame+1); err != ErrFrameTooLarge {
		t.Errorf("large frame: %v", err)
	}
	if err := g.BeginFrame(0, 3); err != nil {
		t.Fatal(err)
	}
	if _, err := g.Write([]byte("four")); err != ErrWrongSize {
		t.Errorf("overrun: %v", err)
	}
	if err := g.Close(); err != ErrWrongSize {
		t.Errorf("close in the middle of a frame: %v", err)
	}
	if _, err := w.Group(0); err != nil {
		t.Errorf("an aborted group again: %v", err)
	}
	if _, err := w.Group(0); err != ErrDuplicate {
		t.Errorf("a live group again: %v", err)
	}
}

// TestClaimsDoNotAllocate: a declared size takes no memory until the data arrives.
func TestClaimsDoNotAllocate(t *testing.T) {
	b, w := newTestTrack(t, time.Hour)
	g, _ := w.Group(0)
	if err := g.BeginFrame(0, 30<<20); err != nil {
		t.Fatal(err)
	}
	g.Write([]byte("x"))
	g.Flush()
	if used := b.cache.Stats().Used; used > 4<<10 {
		t.Errorf("%d bytes held after one byte of a frame of 30 MiB", used)
	}
}

// TestDatagrams: up to 64 datagrams wait, and numbers are preserved.
func TestDatagrams(t *testing.T) {
	b, w := newTestTrack(t, time.Hour)
	s := subscribe(t, b, SubscribeOptions{})
	for n := range uint64(70) {
		w.WriteDatagram(Datagram{Sequence: n * 2})
	}
	var got []uint64
	for d, ok := s.NextDatagram(); ok; d, ok = s.NextDatagram() {
		got = append(got, d.Sequence)
	}
	if len(got) != 64 || got[0] != 12 || got[63] != 138 {
		t.Errorf("%d datagrams from %v, want the newest 64", len(got), got[:1])
	}
}

func TestDemandIsTheSum(t *testing.T) {
	b, w := newTestTrack(t, 3*time.Second)
	a := subscribe(t, b, SubscribeOptions{Priority: 2, MaxAge: time.Second, Start: Start{Kind: StartAt, Group: 9}, End: Limit{Set: true, V: 20}})
	subscribe(t, b, SubscribeOptions{Priority: 7, MaxAge: time.Minute, Start: Start{Kind: StartAt, Group: 4}, End: Limit{Set: true, V: 30}})
	got, changed := w.Demand()
	want := Demand{Subscribers: 2, Holders: 2, Priority: 7, MaxAge: 3 * time.Second, Start: Start{Kind: StartAt, Group: 4}, Named: Limit{Set: true, V: 4}, End: Limit{Set: true, V: 30}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("demand (-want +got):\n%s", diff)
	}
	select {
	case <-changed:
	default:
		t.Error("no token for the change")
	}
	a.Update(SubscribeOptions{})
	if got, _ := w.Demand(); got.End.Set || got.Start.Kind != StartLatest {
		t.Errorf("an open subscriber leaves %+v", got)
	}
}

// TestGoneGroupsLeaveNothing: removed groups leave nothing behind, even if the first to arrive
// stays because it is the newest.
func TestGoneGroupsLeaveNothing(t *testing.T) {
	b, w := newTestTrack(t, 0)
	if err := w.WriteGroup(1<<40, Frame{Timestamp: 1}); err != nil {
		t.Fatal(err)
	}
	for sequence := range uint64(1000) {
		if err := w.WriteGroup(sequence, Frame{}); err != nil {
			t.Fatal(err)
		}
	}
	if n := len(w.t.arrivals); n != 1 {
		t.Errorf("the track knows %d groups, want the one that is here", n)
	}
	s := subscribe(t, b, SubscribeOptions{Start: Start{Kind: StartFresh}})
	if _, ok := s.Next(); !ok || s.Skipped() != (Amount{}) {
		t.Errorf("a new reader gets a group: %t, and has missed %+v", ok, s.Skipped())
	}
}

// TestOthersAreLeftAlone: a reader's request does not wake others.
func TestOthersAreLeftAlone(t *testing.T) {
	src := &fakeSource{}
	b := NewBroadcast(NewCache(0), src)
	wakes := 0
	viewer, err := b.Subscribe(TrackKey{Name: "video"}, SubscribeOptions{}, func() { wakes++ })
	if err != nil {
		t.Fatal(err)
	}
	defer viewer.Close()
	other := subscribe(t, b, SubscribeOptions{})
	other.Update(SubscribeOptions{Priority: 3})
	for sequence := range uint64(2) {
		f, err := other.Track().Fetch(t.Context(), sequence, 0, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		src.fetched[sequence].WriteFrame(Frame{})
	}
	src.fetched[0].Close()
	src.fetched[1].Abort(ErrNotFound)
	if wakes != 0 {
		t.Errorf("a viewer is woken %d times for the sake of another", wakes)
	}
	b.Close(ErrClosed)
}

// A publisher that waits for subscribers learns that none can come any more.
func TestWantedEndsWithTheBroadcast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, w := newTestTrack(t, time.Hour)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		refused := errors.New("refused")
		time.AfterFunc(time.Second, func() { b.Close(refused) })
		if err := w.Wanted(ctx); !errors.Is(err, refused) {
			t.Errorf("Wanted returns %v, want %v", err, refused)
		}
	})
}
