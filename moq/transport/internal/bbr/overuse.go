package bbr

import "time"

const (
	overuseInterval  = 400 * time.Millisecond // length of an interval
	overuseIntervals = 3                      // consecutive intervals; fewer may be a burst from another flow
	minGrowthOf      = 0.06                   // share of an interval by which round trips grow; less may be jitter

	pauseFor = 200 * time.Millisecond // much longer than jitter and than the time between frames
)

// overuseDetector tracks a path that delivers less than we send: its queue grows, or drops the rest. Unlike [bottleneckEstimator] this
// needs no bursts, so it also works for audio.
type overuseDetector struct {
	began     ack      // the start of this interval
	intervals int      // consecutive ones with overuse
	carried   delivery // in those
	pauseProbe
}

// pauseProbe tells our own queue from that of downloads, which cause overuse too when they start. Waiting for theirs to
// empty would stall the stream for seconds. So the sender pauses briefly, then sends what it has held back. A link
// that has only our packets to send keeps its pace; on a shared one the pause and the burst show at the other end.
type pauseProbe struct {
	pausedAt, pausedUntil time.Duration
	pauseWindow           int // what was in flight before; zero: none is in progress
	beforePause           ack // the last acknowledgement of a packet sent before the pause
}

// overusing updates the detector, starts a pause probe when overuse lasts, and reports whether the probe has shown that the path is
// slower than the stream.
func (s *Sender) overusing(now time.Duration) bool {
	from, to := s.began, s.previous
	if !s.uses(detectOveruse) || !from.bloated || !to.bloated && s.pauseWindow == 0 {
		s.overuseDetector = overuseDetector{began: to}
		return false
	}
	if s.pauseWindow > 0 && to.sentAt > s.pausedAt {
		return s.passed(to)
	}
	s.beforePause = to
	took := to.since(from)
	if took < overuseInterval {
		return false
	}
	delivered, sent := float64(to.delivered-from.delivered), float64(to.delivered+to.lost-from.delivered-from.lost)
	growth := (to.rtt - from.rtt).Seconds() / took.Seconds()
	trickle := sent < (1-growth)*float64(s.packet) // such as control messages
	if trickle || growth < minGrowthOf && (1-growth)*delivered > (1-maxLoss)*sent {
		s.overuseDetector = overuseDetector{began: to}
		return false
	}
	s.began, s.carried = to, s.carried.with(delivered, took, overuseInterval)
	if s.intervals++; s.intervals == overuseIntervals {
		if !s.uses(detectSharedOveruse) {
			return true
		}
		s.pauseProbe = pauseProbe{now, now + min(pauseFor, to.queue), s.inFlight, to}
	}
	return false
}

// passed reports whether the link has kept its pace through the pause and the burst, up to a. It is false while
// that is undecided. If the pace has changed, the probe ends.
func (s *Sender) passed(a ack) bool {
	pause := s.pausedUntil - s.pausedAt
	paced := time.Duration(float64(a.delivered-s.beforePause.delivered) / s.carried.rate() * 1e9)
	if (a.since(s.beforePause) - paced).Abs() > pause/3 {
		s.overuseDetector = overuseDetector{began: a}
		return false
	}
	return paced > 3*pause/2
}

// overuseEvent detects a live stream that fills a deep queue, and lowers the bandwidth to what arrives. Such a stream still
// runs out of data, and loses nothing for seconds. This does not wait for the end of the round, which grows with the queue.
func (s *Sender) overuseEvent(now time.Duration) event {
	if s.appLimitedTo == 0 && !s.live(now) || s.phase == Down || s.phase == Compete {
		s.overuseDetector = overuseDetector{}
		return noEvent
	}
	overusing, rate := s.overusing(now), s.served.rate()
	switch {
	case overusing:
		rate, s.appLimitedTo = s.carried.rate(), 0 // so Down lasts until the queue is gone
	case s.pauseWindow > 0:
		s.limitEstimate(now, s.carried.rate())    // no more has arrived lately, whatever the cause
		s.appLimitedTo = s.delivered + s.inFlight // and the path is not what holds us back
	}
	if !overusing && (s.appLimitedTo == 0 || s.fitAt < s.phaseSince || !s.queueGrowing() || !s.uses(detectQueueGrowth)) {
		return noEvent
	}
	s.bandwidth, s.slowBurstsUntil = [2]float64{rate}, now+slowBurstsFor
	s.limitEstimate(now, s.bw())
	s.awaitGrowth(s.bottleneckEstimator.last)
	return overused
}
