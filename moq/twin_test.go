package moq

import (
	"errors"
	"testing"
	"time"
)

// newTwins returns a broadcast with a reader, served by route 0 and protected by route 1.
func newTwins(t *testing.T) (*mover, *Subscription) {
	m := newMover(t)
	m.src = append(m.src, &fakeSource{})
	m.b.protect(m.src[1])
	return m, m.subscribe()
}

func (m *mover) wanted(n int) bool {
	d, _ := m.feed(n).Demand()
	return d.Subscribers > 0
}

func TestTwinsDeliverOneCopy(t *testing.T) {
	m, s := newTwins(t)
	first, second := m.group(0, 1), m.group(1, 1)
	write(t, first, "a")
	write(t, second, "a", "b")
	if err := second.Close(); err != nil {
		t.Fatal(err)
	}
	write(t, m.group(0, 2), "c")
	for n := range 2 {
		m.feed(n).WriteDatagram(Datagram{Sequence: 3})
	}
	if got, want := drain(s), "1:a,b. 2:c"; got != want {
		t.Errorf("read %q, want %q", got, want)
	}
	_, once := s.NextDatagram()
	if _, twice := s.NextDatagram(); !once || twice {
		t.Errorf("a datagram: %v, a second one: %v; want one", once, twice)
	}
	if !m.wanted(0) || !m.wanted(1) {
		t.Error("a route is let go")
	}
	if m.b.protect(nil); !m.wanted(0) || m.wanted(1) {
		t.Error("want only the first route without protection")
	}
}

// Whichever of the two feeds fails, the other continues the track.
func TestTwinFails(t *testing.T) {
	for failing := range 2 {
		m, s := newTwins(t)
		broken := m.group(failing, 1)
		write(t, broken, "a")
		broken.Abort(ErrUnroutable)
		m.feed(failing).Abort(ErrUnroutable)
		write(t, m.group(1-failing, 1), "a", "b")
		if got, want := drain(s), "1:a,b"; got != want {
			t.Errorf("route %d fails: read %q, want %q", failing, got, want)
		}
	}
}

func TestFailedTwinIsReplaced(t *testing.T) {
	m, _ := newTwins(t)
	m.feed(1).Abort(ErrTimeout)
	m.b.protect(m.src[1])
	if len(m.src[1].opened) != 2 || !m.wanted(1) {
		t.Errorf("asked %d times, want twice", len(m.src[1].opened))
	}
}

func TestTwinsChangePlaces(t *testing.T) {
	m, _ := newTwins(t)
	m.b.reroute(m.src[1], moved, false)
	m.b.protect(m.src[0])
	write(t, m.group(1, 1), "a")
	write(t, m.group(0, 2), "b")
	if len(m.src[0].opened) != 1 || len(m.src[1].opened) != 1 || !m.wanted(0) || !m.wanted(1) {
		t.Error("want both subscriptions to stay as they are")
	}
}

// timed writes a frame at a time, into a track whose timestamps are milliseconds.
func timed(t *testing.T, g *GroupWriter, at time.Duration) {
	t.Helper()
	if err := g.WriteFrame(Frame{Timestamp: uint64(at.Milliseconds()), Payload: []byte("x")}); err != nil {
		t.Fatal(err)
	}
}

func TestLateCopyOfAnExpiredGroupIsRefused(t *testing.T) {
	m, _ := newTwins(t)
	if err := m.feed(0).SetInfo(TrackInfo{MaxAge: time.Second, Timescale: 1000}); err != nil {
		t.Fatal(err)
	}
	for sequence := range uint64(3) {
		timed(t, m.group(0, sequence), time.Duration(sequence)*time.Second)
	}
	if _, err := m.feed(1).Group(0); !errors.Is(err, ErrCancelled) {
		t.Errorf("the late copy: %v, want ErrCancelled", err)
	}
}

// A group that a silent route has left unfinished ends as soon as it is too old for the new route.
func TestGroupOfASilentRouteIsAbandoned(t *testing.T) {
	m := newMover(t)
	s := m.subscribe()
	if err := m.feed(0).SetInfo(TrackInfo{MaxAge: time.Minute, Timescale: 1000}); err != nil {
		t.Fatal(err)
	}
	timed(t, m.group(0, 1), 0)
	r, _ := s.Next()
	m.move()
	next := m.group(1, 2)
	timed(t, next, time.Second)
	if timed(t, next, time.Second+finishGrace-time.Millisecond); r.Err() != nil {
		t.Errorf("ended with %v while the new route may still bring it", r.Err())
	}
	if timed(t, next, time.Second+finishGrace); !errors.Is(r.Err(), ErrExpired) {
		t.Errorf("the group has the error %v, want ErrExpired", r.Err())
	}
}
