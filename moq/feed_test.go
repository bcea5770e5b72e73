package moq

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
)

var millis = TrackInfo{MaxAge: time.Minute, Timescale: 1000}

func (m *mover) describe(n int, info TrackInfo) {
	m.t.Helper()
	if err := m.feed(n).SetInfo(info); err != nil {
		m.t.Fatalf("route %d describes the track: %v", n, err)
	}
}

// pass samples the broadcast for a time, and reports whether its new route was found to stall.
func (m *mover) pass(d time.Duration, each func()) (stalled bool) {
	for range d / sampleEvery {
		each()
		stalled = m.b.sample(sampleEvery, false).stalled || stalled
	}
	return stalled
}

// withCatalog returns a track with one finished group whose route has just changed.
func withCatalog(t *testing.T) *mover {
	m := newMover(t)
	m.subscribe()
	if err := m.feed(0).WriteGroup(3, Frame{Payload: []byte("{}")}); err != nil {
		t.Fatal(err)
	}
	m.pass(sampleEvery, func() {})
	m.move()
	m.describe(1, millis)
	if !m.wanted(0) {
		t.Fatal("the old route is let go before the new one has delivered")
	}
	return m
}

func TestQuietTrackMoves(t *testing.T) {
	m := withCatalog(t)
	if d, _ := m.feed(1).Demand(); d.Start != (Start{Kind: StartAt, Group: 3}) {
		t.Errorf("the new route is asked from %+v, want the newest group", d.Start)
	}
	if _, err := m.feed(1).Group(3); !errors.Is(err, ErrDuplicate) || m.wanted(0) {
		t.Errorf("after the group has come again (%v), the old route is asked: %v", err, m.wanted(0))
	}
}

func TestQuietTrackMovesWithoutItsGroup(t *testing.T) {
	m := withCatalog(t)
	if stalled := m.pass(joinTimeout, func() {}); stalled || m.wanted(0) {
		t.Errorf("stalled: %v, the old route is asked: %v; want neither", stalled, m.wanted(0))
	}
}

func TestEmptyTrackMoves(t *testing.T) {
	m := newMover(t)
	m.subscribe()
	m.move()
	m.describe(1, millis)
	if m.wanted(0) || !m.wanted(1) {
		t.Error("want only the new route")
	}
}

func TestOldFeedStaysUntilTheNewOneHasCaughtUp(t *testing.T) {
	m := newMover(t)
	m.subscribe()
	old := m.group(0, 1)
	write(t, old, "a", "b")
	m.move()
	m.describe(1, millis)
	again := m.group(1, 1)
	write(t, again, "a")
	if stalled := m.pass(2*joinTimeout, func() { write(t, old, "c") }); !stalled || !m.wanted(0) {
		t.Errorf("stalled: %v, the old route is asked: %v; want both", stalled, m.wanted(0))
	}
	write(t, again, "b")
	if m.wanted(0) {
		t.Error("the old route is kept")
	}
}

// Group 3 has overtaken group 2, which only the old route would still bring.
func TestNewRouteIsAskedForAnOvertakenGroup(t *testing.T) {
	m := newMover(t)
	m.subscribe()
	for _, sequence := range []uint64{1, 3} {
		if err := m.feed(0).WriteGroup(sequence, Frame{Payload: []byte("a")}); err != nil {
			t.Fatal(err)
		}
	}
	m.move()
	if d, _ := m.feed(1).Demand(); d.Start != (Start{Kind: StartAt, Group: 2}) {
		t.Errorf("the new route is asked from %+v, want group 2", d.Start)
	}
}

// A track without groups whose route fails is not one that its publisher lacks.
func TestEmptyTrackStaysWithItsPublisher(t *testing.T) {
	m, _ := newTwins(t)
	other := &fakeSource{}
	m.b.others = func() []Source { return []Source{other} }
	m.describe(0, millis)
	m.feed(0).Abort(ErrUnroutable)
	m.pass(retryShortest, func() {})
	if len(other.opened) > 0 || len(m.src[0].opened) != 2 {
		t.Errorf("the other publisher was asked %d times and the route %d, want 0 and 2", len(other.opened), len(m.src[0].opened))
	}
}

func TestDatagramTrackIsNotQuiet(t *testing.T) {
	m := newMover(t)
	m.subscribe()
	send := func() { m.feed(0).WriteDatagram(Datagram{Payload: []byte("a")}) }
	send()
	m.move()
	m.describe(1, millis)
	if stalled := m.pass(2*joinTimeout, send); !stalled || !m.wanted(0) {
		t.Errorf("stalled: %v, the old route is asked: %v; want both", stalled, m.wanted(0))
	}
}

func TestSecondFeedTakesOverOnlyIfItDelivers(t *testing.T) {
	m, _ := newTwins(t)
	m.describe(1, millis)
	write(t, m.group(0, 1), "a")
	m.b.reroute(m.src[1], moved, false)
	m.b.protect(nil)
	if !m.wanted(0) {
		t.Error("the route that delivers is let go")
	}
}

func TestMutedTrackIsNotTheMainOne(t *testing.T) {
	m := newMover(t)
	var groups []*GroupWriter
	for _, name := range []string{"video", "audio"} {
		if _, err := m.b.Subscribe(TrackKey{Name: name}, SubscribeOptions{}, nil); err != nil {
			t.Fatal(err)
		}
		m.describe(0, millis)
		groups = append(groups, m.group(0, 0))
	}
	var p progress
	for at := sampleEvery; at < 3*time.Second; at += sampleEvery {
		timed(t, groups[0], at)
		if at < time.Second {
			timed(t, groups[1], at)
		}
		p = m.b.sample(sampleEvery, false)
	}
	if p.overdue < starvedAfter || p.mainOverdue != 0 {
		t.Errorf("overdue by %v, the main track by %v; want only the other one to be", p.overdue, p.mainOverdue)
	}
}

func TestStrandedTrackIsRequestedAgain(t *testing.T) {
	m := withCatalog(t)
	m.pass(7*retryShortest, func() { m.feed(1).Abort(ErrUnroutable) })
	if n := len(m.src[1].opened); n != 4 || !m.wanted(0) {
		t.Errorf("the new route was asked %d times, want 4; the old one is asked: %v", n, m.wanted(0))
	}
}

func TestOtherInfoOnTheNewRoute(t *testing.T) {
	m := newMover(t)
	s := m.subscribe()
	m.describe(0, millis)
	m.move()
	m.describe(1, TrackInfo{MaxAge: time.Second, Priority: 7, Timescale: 1000})
	m.move()
	if err := m.feed(2).SetInfo(TrackInfo{Timescale: 90000}); !errors.Is(err, ErrMalformed) {
		t.Errorf("another timescale: %v, want ErrMalformed", err)
	}
	if _, _, _, err := s.End(); !errors.Is(err, ErrUnroutable) {
		t.Errorf("the track ended with %v, want ErrUnroutable", err)
	}
	m.subscribe()
	m.describe(2, TrackInfo{Timescale: 90000})
}

// violation returns which of the invariants of feedSet does not hold, or "".
func (s *feedSet) violation() string {
	for state, f := range s.in {
		if f == nil {
			continue
		}
		writes := slices.DeleteFunc(slices.Clone(s.t.groups), func(g *Group) bool { return !slices.Contains(g.writers, f) })
		twice := func(o *feed) bool { return o != f && o.live() && o.source == f.source }
		switch {
		case f.state != feedState(state):
			return "a feed is listed under another state"
		case s.in[feedActive] == nil:
			return "no feed is active"
		case f.live() && slices.ContainsFunc(s.in[:], twice):
			return "two live feeds have one source"
		case f.open != len(writes):
			return fmt.Sprintf("a feed counts %d groups and writes %d", f.open, len(writes))
		}
	}
	for _, g := range s.t.groups {
		_, broken := s.broken[g]
		switch {
		case slices.ContainsFunc(g.writers, func(f *feed) bool { return f.state == feedEnded }):
			return "an ended feed writes a group"
		case broken != (!g.finished && len(g.writers) == 0):
			return fmt.Sprintf("group %d with %d writers is broken: %v", g.Sequence, len(g.writers), broken)
		}
	}
	return ""
}

func TestFeedInvariants(t *testing.T) {
	for seed := range uint64(2000) {
		rng := rand.New(rand.NewPCG(seed, 0))
		m := newMover(t)
		m.src = append(m.src, &fakeSource{}, &fakeSource{})
		s := m.subscribe()
		groups := []*GroupWriter{m.group(0, 0)}
		for step := range uint64(80) {
			source, g := m.src[rng.IntN(3)], groups[max(0, len(groups)-1-rng.IntN(3))]
			w := m.feed(0)
			if n := len(source.opened); n > 0 {
				w = source.opened[max(0, n-1-rng.IntN(2))]
			}
			begin := func() {
				if g, err := w.Group(step/8 + rng.Uint64N(2)); err == nil {
					g.Arrives(moved.Add(time.Duration(step) * sampleEvery))
					groups = append(groups, g)
				}
			}
			events := []func(){ // any of them may be refused
				begin, begin,
				func() { m.b.reroute(source, moved, false) },
				func() { m.b.reroute(source, moved, true) },
				func() { m.b.protect([]Source{source, nil}[rng.IntN(2)]) },
				func() { m.b.sample(time.Second, false) },
				func() { _ = w.SetInfo(millis) },
				func() { w.Lose(ErrClosed) },
				func() { _ = g.WriteFrame(Frame{Timestamp: 100 * step, Payload: []byte("x")}) },
				func() { _ = g.Close() },
				func() { g.Lose(ErrClosed) },
				func() { s.Close(); s = m.subscribe() },
			}
			event := rng.IntN(len(events))
			events[event]()
			if wrong := s.t.feeds.violation(); wrong != "" {
				t.Fatalf("seed %d, step %d, event %d: %s", seed, step, event, wrong)
			}
		}
	}
}

// moq-relay announces a standby that has taken over as an update of the same announcement.
func TestUpdateToAnotherPublisher(t *testing.T) {
	o := NewOrigin(1, NewCache(0))
	n, source := o.Join(moved, route.Link{ID: 2, Trusted: true}), &fakeSource{}
	n.Announce(moved, "cam", source, route.Route{Hops: []uint64{8, 2}})
	first, _, err := o.Find("cam", Reader{})
	if err != nil {
		t.Fatal(err)
	}
	n.Announce(moved, "cam", source, route.Route{Hops: []uint64{9, 2}})
	if second, _, err := o.Find("cam", Reader{}); err != nil || second == first || !errors.Is(first.Err(), ErrUnroutable) {
		t.Errorf("the first publisher's broadcast ended with %v and is served still: %v, %v", first.Err(), second == first, err)
	}
}
