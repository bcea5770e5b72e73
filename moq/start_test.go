package moq

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// TestFirstViewerLosesNothing: groups can overtake each other, so the first to arrive need not be
// the first of the track. A reader that subscribed before gets all of them; a later one starts at
// the newest.
func TestFirstViewerLosesNothing(t *testing.T) {
	b, w := newTestTrack(t, time.Hour)
	first := subscribe(t, b, SubscribeOptions{MaxAge: time.Second})
	one(t, w, 3, 3)
	if diff := cmp.Diff([]uint64{3}, served(first)); diff != "" {
		t.Errorf("at first (-want +got):\n%s", diff)
	}
	later := subscribe(t, b, SubscribeOptions{MaxAge: time.Second})
	for _, n := range []uint64{0, 2, 4, 1} {
		one(t, w, n, n)
	}
	if diff := cmp.Diff([]uint64{0, 2, 4, 1}, served(first)); diff != "" {
		t.Errorf("who was there first (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]uint64{3, 4}, served(later)); diff != "" {
		t.Errorf("who came later (-want +got):\n%s", diff)
	}
}

// TestAskedBeforeRead: some sources start when asked for a track's info. The next reader counts as
// having been there from the start, even if the track has ended by then; later ones do not.
func TestAskedBeforeRead(t *testing.T) {
	src := &opener{}
	b := NewBroadcast(NewCache(0), src)
	held, err := b.Hold(TrackKey{Name: "video"})
	if err != nil {
		t.Fatal(err)
	}
	w := src.opened[0]
	w.SetInfo(TrackInfo{MaxAge: time.Hour, Timescale: 1000})
	held.Drop()
	for _, n := range []uint64{1, 0, 2} {
		one(t, w, n, n*10)
	}
	w.Finish()
	first := subscribe(t, b, SubscribeOptions{Start: Start{Kind: StartFresh}}) // like a relay that requests the newest group
	if diff := cmp.Diff([]uint64{1, 0, 2}, served(first)); diff != "" {
		t.Errorf("who has asked (-want +got):\n%s", diff)
	}
	subscribe(t, b, SubscribeOptions{MaxAge: time.Second})
	if len(src.opened) != 2 {
		t.Errorf("the source is asked %d times, want once more for who comes after the end", len(src.opened))
	}
}

// opener is a source that records requests.
type opener struct{ opened []*TrackWriter }

func (s *opener) Open(w *TrackWriter) { s.opened = append(s.opened, w) }

func (s *opener) Fetch(TrackKey, *GroupWriter, uint64, uint8) func() { return nil }

// TestNewestHasBegunBeforeTheEdge: a reader that joins also gets a newer group that had no frame
// yet when the live edge started.
func TestNewestHasBegunBeforeTheEdge(t *testing.T) {
	b, w := newTestTrack(t, time.Hour)
	newer, err := w.Group(5)
	if err != nil {
		t.Fatal(err)
	}
	one(t, w, 4, 4)
	s := subscribe(t, b, SubscribeOptions{MaxAge: time.Second})
	newer.WriteFrame(Frame{Timestamp: 5})
	newer.Close()
	if diff := cmp.Diff([]uint64{5, 4}, served(s)); diff != "" {
		t.Errorf("served (-want +got):\n%s", diff)
	}
}

// TestFirst: a reader learns its lowest group, even if another one arrives before it.
func TestFirst(t *testing.T) {
	at := func(n uint64) SubscribeOptions {
		return SubscribeOptions{MaxAge: time.Minute, Start: Start{Kind: StartAt, Group: n}}
	}
	fresh := SubscribeOptions{MaxAge: time.Second, Start: Start{Kind: StartFresh}}
	for _, tt := range []struct {
		name   string
		opts   SubscribeOptions
		before bool     // the reader subscribes before the groups arrive
		start  Limit    // reported by the source
		come   []uint64 // one each second
		want   uint64
	}{
		{"it is here", at(1), false, Limit{}, []uint64{2, 1}, 1},
		{"it is not asked for", at(2), false, Limit{}, []uint64{2, 1}, 2},
		{"it is on its way", SubscribeOptions{MaxAge: time.Minute}, true, Limit{true, 3}, []uint64{5, 4}, 3},
		{"it is on its way, and asked for", at(4), true, Limit{true, 3}, []uint64{5}, 4},
		{"the supply begins later", at(1), true, Limit{true, 3}, []uint64{4, 3}, 3},
		{"some are too old", fresh, false, Limit{true, 3}, []uint64{3, 4, 5, 6, 7}, 6},
		{"all but the newest", SubscribeOptions{}, false, Limit{true, 3}, []uint64{3, 4, 5}, 5},
	} {
		t.Run(tt.name, func(t *testing.T) {
			b, w := newTestTrack(t, time.Hour)
			var s *Subscription
			if tt.before {
				s = subscribe(t, b, tt.opts)
			}
			w.AwaitStart(true)
			for _, n := range tt.come {
				one(t, w, n, n*1000)
			}
			if !tt.before {
				s = subscribe(t, b, tt.opts)
			}
			s.Next()
			if first, _, ok := s.First(); ok {
				t.Errorf("First() = %d before the supply has said it", first)
			}
			if tt.start.Set {
				w.SetStart(tt.start.V)
			} else {
				w.Track().start.due = false
			}
			if first, stated, ok := s.First(); first != tt.want || stated != tt.start.Set || !ok {
				t.Errorf("First() = %d, %v, %v, want %d, %v, true", first, stated, ok, tt.want, tt.start.Set)
			}
		})
	}
}

// A reader of the newest group is told where the source starts, and then asks for all groups from there.
func TestPromisedGroupsFollowALongerMaxAge(t *testing.T) {
	src := &opener{}
	s, err := NewBroadcast(NewCache(0), src).Subscribe(TrackKey{Name: "video"}, SubscribeOptions{Start: Start{Kind: StartFresh}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	w := src.opened[0]
	if err := w.SetInfo(TrackInfo{MaxAge: time.Hour, Timescale: 1}); err != nil {
		t.Fatal(err)
	}
	w.SetStart(1)
	var got []uint64
	for _, n := range []uint64{1, 5, 4, 3, 2} {
		g, err := w.Group(n)
		if err != nil {
			t.Fatal(err)
		}
		g.Arrives(moved)
		if err := g.WriteFrame(Frame{Timestamp: n, Payload: []byte("x")}); err != nil {
			t.Fatal(err)
		}
		g.Close()
		got = append(got, served(s)...)
	}
	s.Update(SubscribeOptions{Start: Start{Kind: StartAt, Group: 1}, MaxAge: time.Minute})
	got = append(got, served(s)...)
	if slices.Sort(got); !slices.Equal(got, []uint64{1, 2, 3, 4, 5}) {
		t.Errorf("the reader got the groups %v, want 1 to 5", got)
	}
}

// The reader subscribes at any point of a source's first groups, and may see a group before its time of arrival is set.
func TestNoPromisedGroupIsLeftOut(t *testing.T) {
	const groups = 8
	random := rand.New(rand.NewPCG(48, 1))
	for range 5000 {
		src := &opener{}
		b := NewBroadcast(NewCache(0), src)
		subscribe := func() *Subscription {
			s, err := b.Subscribe(TrackKey{Name: "audio"}, SubscribeOptions{Start: Start{Kind: StartFresh}}, nil)
			if err != nil {
				t.Fatal(err)
			}
			return s
		}
		s, order, joins := subscribe(), random.Perm(groups), random.IntN(groups)
		w := src.opened[0]
		if err := w.SetInfo(TrackInfo{MaxAge: time.Hour, Timescale: 3}); err != nil {
			t.Fatal(err)
		}
		w.SetStart(random.Uint64N(groups)) // lower groups follow if another reader has asked for them
		var got []uint64
		var first Limit
		maybeRead := func(surely bool) {
			if surely || random.IntN(2) == 0 {
				if got = append(got, served(s)...); len(got) > 0 && !first.Set {
					first.V, _, first.Set = s.First()
				}
			}
		}
		for i, n := range order {
			if i == joins {
				s, got, first = subscribe(), nil, Limit{}
			}
			g, err := w.Group(uint64(n))
			if err != nil {
				t.Fatal(err)
			}
			maybeRead(false)
			g.Arrives(moved)
			if err := g.WriteFrame(Frame{Timestamp: uint64(n), Payload: []byte("x")}); err != nil {
				t.Fatal(err)
			}
			maybeRead(i == groups-1)
		}
		s.Update(SubscribeOptions{Start: Start{Kind: StartAt, Group: first.V}, MaxAge: time.Minute})
		got = slices.DeleteFunc(append(got, served(s)...), func(n uint64) bool { return n < first.V })
		if slices.Sort(got); !slices.Equal(got, []uint64{0, 1, 2, 3, 4, 5, 6, 7}[first.V:]) {
			t.Fatalf("joining after %d of the groups %v, the reader was told %d and got %v", joins, order, first.V, got)
		}
	}
}
