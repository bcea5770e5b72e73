package bbr

import "time"

const (
	// Downloads keep 0.7 of their window after a loss and add a packet each round. These two give the same
	// rate (RFC 9438, section 4.3, has the formula), and a shorter queue.
	competeKeeps = 0.6
	competeAdds  = 1.3

	// A stream that fitted its window lately, and has just yielded, keeps this much of its rate. The bursts of two
	// streams overflow a short queue again and again, although both fit the link.
	fittingKeeps = 0.85
	fittedFor    = 1500 * time.Millisecond

	competeExitFor    = 2 * time.Second // Compete ends when there has been no queue for this long,
	competeExitRounds = 40              // and for this many rounds, in which a download fills a short one again

	// We may be causing the queue ourselves by now, so Compete is interrupted: soon if the queue never empties or
	// seemed to be ours, otherwise rarely, since on a long path the shares take many seconds to settle again.
	competeFor       = 10 * time.Second
	competeForAtMost = time.Minute
)

// startCompeting sets the window that Compete begins with.
func (s *Sender) startCompeting(now time.Duration, window int) {
	s.filledPipe, s.contendedAt = true, now
	s.window, s.cut, s.credit = max(window, minWindow*s.packet), s.newest, 0
}

// yield reduces the window in Compete for a packet that was dropped or marked, once for all that were in flight with it.
func (s *Sender) yield(number int64) {
	if s.phase != Compete || number <= s.cut {
		return
	}
	keep := max(minWindow*s.packet, int(competeKeeps*float64(s.window)))
	if s.uses(detectFittingStream) && s.deliveredAt-s.appLimitedAt < fittedFor && s.deliveredAt-s.cutAt < 2*fittedFor {
		keep = max(keep, int(fittingKeeps*s.roundRate*s.srtt.Seconds()))
	}
	s.window = min(s.window, keep)
	s.cut, s.cutAt, s.credit = s.newest, s.deliveredAt, 0
}

// growLikeReno updates window and pacing rate in Compete.
func (s *Sender) growLikeReno(acked, inFlight int) {
	if inFlight+3*s.packet >= s.window {
		s.credit += acked
	}
	if s.credit >= s.window {
		s.credit -= s.window
		s.window += int(competeAdds * float64(s.packet))
	}
	s.rate = 1.25 * float64(s.window) / max(s.srtt, time.Millisecond).Seconds()
}

// endCompeteRound notes whether others still fill the queue, and yields to heavy loss.
func (s *Sender) endCompeteRound(now time.Duration) {
	if s.standing() || s.overFairShare(now) && s.round.congested {
		s.contendedAt = now
	}
	if s.round.heavyLoss {
		s.yield(s.largest)
	}
}
