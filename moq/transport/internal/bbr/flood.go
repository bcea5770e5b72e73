package bbr

import "time"

const (
	shortfallFor = 400 * time.Millisecond // length of an interval
	shortfalls   = 3                      // consecutive intervals; fewer may be a burst from another flow
	minGrowthOf  = 0.06                   // share of an interval by which round trips grow; less may be jitter

	pauseFor = 200 * time.Millisecond // much longer than jitter and than the time between frames
)

// shortfall tracks a path that delivers less than we send: its queue grows, or drops the rest. Unlike [bottleneck] this
// needs no bursts, so it also works for audio.
type shortfall struct {
	began     ack      // the start of this interval
	intervals int      // consecutive ones with a shortfall
	carried   delivery // in those
	trial
}

// trial tells our own queue from that of downloads, which cause a shortfall too when they start. Waiting for theirs to
// empty would stall the stream for seconds. So the sender pauses briefly, then sends what it has held back. A link
// that has only our packets to send keeps its pace; on a shared one the pause and the burst show at the other end.
type trial struct {
	pausedAt, pausedUntil time.Duration
	trialWindow           int // what was in flight before; zero: no trial is in progress
	beforePause           ack // the last acknowledgement of a packet sent before the pause
}

// outrunning updates the shortfall, starts a trial when that lasts, and reports whether the trial has shown that the path is
// slower than the stream.
func (s *Sender) outrunning(now time.Duration) bool {
	from, to := s.began, s.previous
	if !s.uses(detectOveruse) || !from.bloated || !to.bloated && s.trialWindow == 0 {
		s.shortfall = shortfall{began: to}
		return false
	}
	if s.trialWindow > 0 && to.sentAt > s.pausedAt {
		return s.passed(to)
	}
	s.beforePause = to
	took := to.since(from)
	if took < shortfallFor {
		return false
	}
	delivered, sent := float64(to.delivered-from.delivered), float64(to.delivered+to.lost-from.delivered-from.lost)
	growth := (to.rtt - from.rtt).Seconds() / took.Seconds()
	trickle := sent < (1-growth)*float64(s.packet) // such as control messages
	if trickle || growth < minGrowthOf && (1-growth)*delivered > (1-maxLoss)*sent {
		s.shortfall = shortfall{began: to}
		return false
	}
	s.began, s.carried = to, s.carried.with(delivered, took, shortfallFor)
	if s.intervals++; s.intervals == shortfalls {
		if !s.uses(detectSharedOveruse) {
			return true
		}
		s.trial = trial{now, now + min(pauseFor, to.queue), s.inFlight, to}
	}
	return false
}

// passed reports whether the link has kept its pace through the pause and the burst, up to a. It is false while
// that is undecided. If the pace has changed, the trial ends.
func (s *Sender) passed(a ack) bool {
	pause := s.pausedUntil - s.pausedAt
	paced := time.Duration(float64(a.delivered-s.beforePause.delivered) / s.carried.rate() * 1e9)
	if (a.since(s.beforePause) - paced).Abs() > pause/3 {
		s.shortfall = shortfall{began: a}
		return false
	}
	return paced > 3*pause/2
}

// overuseEvent detects a live stream that fills a deep queue, and lowers the bandwidth to what arrives. Such a stream still
// runs out of data, and loses nothing for seconds. This does not wait for the end of the round, which grows with the queue.
func (s *Sender) overuseEvent(now time.Duration) event {
	if s.limitedTo == 0 && !s.live(now) || s.phase == Down || s.phase == Compete {
		s.shortfall = shortfall{}
		return noEvent
	}
	outrunning, rate := s.outrunning(now), s.served.rate()
	switch {
	case outrunning:
		rate, s.limitedTo = s.carried.rate(), 0 // so Down lasts until the queue is gone
	case s.trialWindow > 0:
		s.limitEstimate(now, s.carried.rate()) // no more has arrived lately, whatever the cause
		s.limitedTo = s.delivered + s.inFlight // and the path is not what holds us back
	}
	if !outrunning && (s.limitedTo == 0 || s.fitAt < s.phaseSince || !s.flooding() || !s.uses(detectQueueGrowth)) {
		return noEvent
	}
	s.bandwidth, s.slowBurstsUntil = [2]float64{rate}, now+slowBurstsFor
	s.limitEstimate(now, s.bw())
	s.awaitGrowth(s.bottleneck.last)
	return overused
}
