package bbr

import (
	"math"
	"testing"
	"time"
)

// in returns a sender that entered a phase at time zero, on a path of 1 MB/s and 40 ms, with 60 kB in flight.
func in(p Phase) *Sender {
	s := New(0, packet, 40*ms)
	s.bandwidth[0], s.fullRate, s.filledPipe = 1e6, 1e6, p != Startup
	s.window, s.inFlight, s.rate = 60_000, 60_000, 0
	s.phase = p
	return s
}

func TestPhaseEnds(t *testing.T) {
	for _, c := range []struct {
		name   string
		from   Phase
		rounds int
		now    time.Duration
		state  func(*Sender)
		want   Phase
	}{
		{"the rate still grows", Startup, 9, time.Second, nil, Startup},
		{"the path delivers no more", Startup, 4, time.Second, func(s *Sender) { s.filledPipe = true }, Drain},
		{"the queue is still there", Drain, 1, 40 * ms, nil, Drain},
		{"the queue is empty", Drain, 1, 40 * ms, func(s *Sender) { s.inFlight = 40_000 }, Cruise},
		{"the queue does not empty", Drain, 5, 200 * ms, nil, Cruise},
		{"too early to probe", Cruise, 9, 900 * ms, nil, Cruise},
		{"time to probe", Cruise, 30, 1100 * ms, nil, Up},
		{"no data to probe with", Cruise, 30, 1100 * ms, func(s *Sender) { s.appLimitedTo = 1 }, Cruise},
		{"no result yet", Up, 1, 40 * ms, nil, Up},
		{"the path delivers more", Up, 2, 80 * ms, func(s *Sender) { s.bandwidth[0] = 1.25e6 }, Startup},
		{"a queue builds up", Up, 1, 40 * ms, func(s *Sender) { s.queuedRounds = 1 }, Down},
		{"nothing happens", Up, 4, 160 * ms, nil, Down},
		{"the queue is still there", Down, 2, 80 * ms, nil, Down},
		{"the queue is empty", Down, 1, 40 * ms, func(s *Sender) { s.drainedRounds = 1 }, Cruise},
		{"others keep the queue full", Down, 5, 200 * ms, nil, Compete},
		{"it stays, and nobody else is there", Down, 5, 200 * ms, func(s *Sender) { s.appLimitedAt = 100 * ms }, Cruise},
		{"the queue was full lately", Compete, 25, time.Second, nil, Compete},
		{"the others have gone", Compete, 75, 3 * time.Second, nil, Cruise},
		{"time to see whose queue it is", Compete, 275, 11 * time.Second, func(s *Sender) { s.contendedAt = 11 * time.Second }, Down},
		{"the queue empties now and then", Compete, 275, 11 * time.Second, func(s *Sender) { s.contendedAt, s.drainedAt = 11*time.Second, 9*time.Second }, Compete},
		{"and has for a minute", Compete, 1525, 61 * time.Second, func(s *Sender) { s.contendedAt, s.drainedAt = 61*time.Second, 59*time.Second }, Down},
		{"waiting for others to show", Cruise, 30, 1100 * ms, func(s *Sender) { s.holdUntil = 1600 * ms }, Cruise},
	} {
		s := in(c.from)
		if s.count = c.rounds; c.state != nil {
			c.state(s)
		}
		if s.transition(c.now, s.progressEvent(c.now)); s.phase != c.want {
			t.Errorf("phase %d, %s: phase %d follows, want %d", c.from, c.name, s.phase, c.want)
		}
	}
}

// TestPhaseRates: the pacing rate as a multiple of the bandwidth, and what an acknowledgement does to a full window.
func TestPhaseRates(t *testing.T) {
	for _, c := range []struct {
		phase         Phase
		greedy, media float64
		window        int
	}{
		{Startup, 2.74, 2.74, 60_000 + packet},
		{Drain, 0.495, 0.495, 60_000 + packet},
		{Cruise, 0.99, 1.98, 60_000 + packet},
		{Up, 1.24, 1.98, 60_000 + packet},
		{Down, 0.74, 0.74, 40_000},
		{Compete, 1.875, 1.875, 60_000}, // the window decides, and grows once a round
	} {
		for limited, want := range []float64{c.greedy, c.media} {
			s := in(c.phase)
			s.appLimitedTo = limited
			if s.grow(ms, packet, s.window); math.Abs(s.rate/1e6-want) > 0.01 || s.window != c.window {
				t.Errorf("phase %d, limited %d: rate %.3f and window %d, want %v and %d", c.phase, limited, s.rate/1e6, s.window, want, c.window)
			}
		}
	}
}

// TestEventInAnotherPhase: an event that does not apply to the phase changes nothing.
func TestEventInAnotherPhase(t *testing.T) {
	for p, e := range map[Phase]event{Startup: noEvent, Drain: congestion, Down: overused, Up: contention, Compete: overShare} {
		s := in(p)
		if s.transition(time.Second, e); s.phase != p || s.phaseSince != 0 || s.window != 60_000 || s.downFrom != (checkpoint{}) {
			t.Errorf("event %d in %v: %v since %v, with a window of %d", e, p, s.phase, s.phaseSince, s.window)
		}
	}
}

// TestProbeAgesTheBandwidth: the older sample expires only if the probe has measured the path.
func TestProbeAgesTheBandwidth(t *testing.T) {
	for _, c := range []struct {
		name         string
		limited      bool
		sample, want float64
	}{
		{"the path is slower", false, 8e5, 8e5},
		{"the application ran out of data", true, 1e4, 1e6},
		{"there is no new sample", false, 0, 1e6},
	} {
		s := in(Up)
		s.bandwidth, s.count, s.round.limited = [2]float64{c.sample, 1e6}, 3, c.limited
		s.endRound(160 * ms)
		if s.transition(160*ms, s.progressEvent(160*ms)); s.phase != Down || s.bw() != c.want {
			t.Errorf("%s: %v at %v bytes a second, want down at %v", c.name, s.phase, s.bw(), c.want)
		}
	}
}
