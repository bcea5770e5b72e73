package moq

import (
	"context"
	"errors"
	"testing"
	"time"
)

// late returns a broadcast whose new route starts with group 4, although group 2 was next: the
// relay there has just subscribed, and the first group it received is newer than the last one over
// our old route.
func late(t *testing.T) (m *mover, s *Subscription) {
	t.Helper()
	m = newMover(t)
	s = m.subscribe()
	g := m.group(0, 1)
	write(t, g, "a")
	g.Close()
	m.move()
	begins(t, m, 4, 0)
	return m, s
}

// begins delivers a whole group over the new route, a given time after the change.
func begins(t *testing.T, m *mover, sequence uint64, after time.Duration) {
	t.Helper()
	g := m.group(1, sequence)
	g.Arrives(moved.Add(after))
	write(t, g, "x")
	g.Close()
}

// TestOldRouteFillsTheGap: the old route continues until it has delivered what the new one left
// out.
func TestOldRouteFillsTheGap(t *testing.T) {
	m, s := late(t)
	if _, err := m.feed(0).Group(4); !errors.Is(err, ErrCancelled) {
		t.Errorf("the old route begins a group that the new one brings: %v", err)
	}
	for _, sequence := range []uint64{2, 3} {
		if d, _ := m.feed(0).Demand(); d.Subscribers != 1 {
			t.Fatalf("the old route is let go before group %d has come", sequence)
		}
		g := m.group(0, sequence)
		write(t, g, "b")
		g.Close()
	}
	if d, _ := m.feed(0).Demand(); d.Subscribers != 0 {
		t.Error("the old route is kept")
	}
	if got, want := drain(s), "1:a. 4:x. 2:b. 3:b."; got != want {
		t.Errorf("read %q, want %q", got, want)
	}
}

// TestGapThatStays: the publisher may have left out the numbers, so the old route continues only
// briefly.
func TestGapThatStays(t *testing.T) {
	m, _ := late(t)
	begins(t, m, 5, overlap/2)
	if d, _ := m.feed(0).Demand(); d.Subscribers != 1 {
		t.Error("the old route is let go at once")
	}
	begins(t, m, 6, overlap)
	if d, _ := m.feed(0).Demand(); d.Subscribers != 0 {
		t.Error("the old route is kept")
	}
}

// TestGroupThatNobodyCompletes: a reader in order waits for a group that broke off with its route
// only as long as the new route has to continue it.
func TestGroupThatNobodyCompletes(t *testing.T) {
	m := newMover(t)
	s := m.subscribe()
	g := m.group(0, 1)
	write(t, g, "a")
	g.Lose(ErrClosed)
	m.feed(0).Lose(ErrClosed)
	r, _ := s.Next()
	m.move()
	begins(t, m, 2, 0)
	begins(t, m, 3, overlap/2)
	if r.Err() != nil {
		t.Errorf("the group is given up at once: %v", r.Err())
	}
	begins(t, m, 4, overlap)
	if !errors.Is(r.Err(), ErrCancelled) {
		t.Errorf("the group ends with %v, want ErrCancelled", r.Err())
	}
	if got, want := drain(s), "2:x. 3:x. 4:x."; got != want {
		t.Errorf("read %q, want %q", got, want)
	}
}

// TestGroupGoneOnWithLate: a group that the new route has continued in time stays, however long it
// takes.
func TestGroupGoneOnWithLate(t *testing.T) {
	m := newMover(t)
	s := m.subscribe()
	write(t, m.group(0, 1), "a")
	m.feed(0).Lose(ErrClosed)
	m.move()
	begins(t, m, 2, 0)
	g := m.group(1, 1)
	begins(t, m, 3, 2*overlap)
	write(t, g, "a", "b")
	g.Close()
	if got, want := drain(s), "1:a,b. 2:x. 3:x."; got != want {
		t.Errorf("read %q, want %q", got, want)
	}
}

// TestNumberedFromTheStartAgain: browsers number a track from 0 for each of our subscriptions. A
// reader that comes from another relay and requests a group of an earlier subscription gets an
// error, as it will never arrive. One that requests a future group can wait for it.
func TestNumberedFromTheStartAgain(t *testing.T) {
	m := newMover(t)
	first := m.subscribe()
	brings := func(sequence uint64, after time.Duration) {
		g := m.group(0, sequence)
		g.Arrives(moved.Add(after))
		write(t, g, "x")
		g.Close()
	}
	brings(9, 0)
	first.Close()
	m.feed(0).Idle()
	from := func(start Start) *Subscription {
		s, err := m.b.Subscribe(TrackKey{Name: "v"}, SubscribeOptions{Start: start}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	latest, next, later := from(Start{}), from(Start{Kind: StartAt, Group: 10}), from(Start{Kind: StartAt, Group: 11})
	for n, tt := range []struct {
		after time.Duration
		want  error
	}{{0, nil}, {overlap - 1, nil}, {overlap, ErrCancelled}} {
		brings(uint64(n), tt.after)
		for s, want := range map[*Subscription]error{latest: nil, next: tt.want, later: nil} {
			drain(s)
			if _, _, _, err := s.End(); !errors.Is(err, want) {
				t.Errorf("with group %d who begins at %+v has %v, want %v", n, s.opts.Start, err, want)
			}
		}
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if _, ok, err := next.NextGroup(over); ok || !errors.Is(err, ErrCancelled) {
		t.Errorf("the next group: %v, %v, want ErrCancelled", ok, err)
	}
}

// TestLoweredStart: a reader that requests older groups later gets those that are available, and
// nothing twice.
func TestLoweredStart(t *testing.T) {
	b, w := newTestTrack(t, time.Hour)
	for sequence := range uint64(6) {
		one(t, w, sequence, sequence)
	}
	s := subscribe(t, b, SubscribeOptions{MaxAge: Unlimited})
	one(t, w, 6, 6)
	if got := served(s); len(got) != 2 {
		t.Fatalf("served %v, want 5 and 6", got)
	}
	s.Update(SubscribeOptions{MaxAge: Unlimited, Start: Start{Kind: StartAt, Group: 3}})
	if got := served(s); len(got) != 2 || got[0] != 3 || got[1] != 4 {
		t.Errorf("served %v, want 3 and 4", got)
	}
	s.Update(SubscribeOptions{MaxAge: Unlimited, Start: Start{Kind: StartAt, Group: 6}})
	s.Update(SubscribeOptions{MaxAge: Unlimited, Start: Start{Kind: StartAt, Group: 2}})
	if got := served(s); len(got) != 1 || got[0] != 2 {
		t.Errorf("served %v, want 2", got)
	}
}

// TestDemandNamesTheLowest: a reader that comes from another relay requests the next group that it
// needs. If others request the live edge, that does not include it in every protocol version.
func TestDemandNamesTheLowest(t *testing.T) {
	b, w := newTestTrack(t, time.Hour)
	subscribe(t, b, SubscribeOptions{})
	subscribe(t, b, SubscribeOptions{Start: Start{Kind: StartAt, Group: 9}})
	subscribe(t, b, SubscribeOptions{Start: Start{Kind: StartAt, Group: 7}})
	subscribe(t, b, SubscribeOptions{Start: Start{Kind: StartFresh}})
	d, _ := w.Demand()
	if want := (Limit{Set: true, V: 7}); d.Start.Kind != StartFresh || d.Named != want {
		t.Errorf("demand begins at %+v and names %+v, want fresh groups and %+v", d.Start, d.Named, want)
	}
}
