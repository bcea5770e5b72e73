package bbr

import "time"

// grow updates window and pacing rate after an acknowledgement.
func (s *Sender) grow(now time.Duration, acked, inFlight int) {
	if s.phase == Compete {
		s.growLikeReno(acked, inFlight)
		return
	}
	gain, slowBursts := gains[s.phase], s.uses(detectBurstLoss) && now < s.slowBurstsUntil
	if s.appLimitedTo > 0 && gain >= 1 {
		gain = max(gain, mediaGain)
		if slowBursts {
			gain = gains[Up]
			if s.uses(detectShallowQueue) && s.drops > 0 && s.ownQueue() { // the queue is too short for our bursts
				gain = min(gain, max(1, s.capacity/s.bw()))
			}
		}
	}
	if rate := gain * margin * s.bw(); rate > 0 && (s.filledPipe || rate > s.rate || slowBursts) {
		s.rate = max(rate, float64(minWindow*s.packet)/max(s.minRTT, time.Millisecond).Seconds())
	}
	most := max(s.bdp(2), s.bdp(1)+s.extraAcked())
	if s.appLimitedTo > 0 || !s.filledPipe { // others may have filled the queue
		most = max(most, int(1.25*s.bw()*s.srtt.Seconds()))
	}
	most += min(burst*s.packet, max(minWindow*s.packet, int(s.bw()*burstFor.Seconds())))
	// A queue shows only after two rounds, and a short one has overflowed by then.
	if s.uses(detectProbeRoom) && s.phase == Up && s.upFor > 0 && s.appLimitedTo == 0 {
		most = min(most, int(s.bw()*s.upFor.Seconds())+minWindow*s.packet)
	}
	switch {
	case s.phase == Down:
		s.window = min(s.window, s.bdp(1)+s.extraAcked())
	case s.filledPipe:
		s.window = min(s.window+acked, most)
	case s.window < most:
		s.window += acked
	}
	s.window = max(s.window, minWindow*s.packet)
}

// inUse returns how much of the window was needed lately.
func (s *Sender) inUse() int {
	if s.phase == Down {
		return s.downFrom.window
	}
	return min(s.window, max(s.inFlight, int(s.roundRate*s.srtt.Seconds())))
}

// roomToProbe returns how much may be in flight during Up, as time at the bandwidth: a quarter more than the path has
// needed lately. That includes delays of acknowledgements, but not a queue that is there already.
func (s *Sender) roomToProbe() time.Duration {
	used := time.Duration(float64(max(s.lastInFlight, s.mostInFlight)) / max(1, s.bw()) * 1e9)
	needed := max(s.minRTT, used-max(0, s.lastShortest-s.minRTT))
	return max(used, time.Duration(gains[Up]*float64(needed)))
}
