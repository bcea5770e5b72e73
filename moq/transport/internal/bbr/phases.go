package bbr

import "time"

func (s *Sender) enter(p Phase, now time.Duration) {
	s.phase, s.phaseSince, s.phaseRound = p, now, s.count
	s.sharedPhase.Store(uint32(p))
}

// rounds returns the number of rounds in this phase.
func (s *Sender) rounds() int { return s.count - s.phaseRound }

// endRound evaluates a round and starts the next one.
func (s *Sender) endRound(now time.Duration) {
	r := s.round
	if s.uses(detectSerialization) && s.full && s.bw() > 0 {
		s.threePackets = time.Duration(min(3*float64(s.packet)/s.bw(), maxThreePackets.Seconds()) * 1e9)
	}
	if s.queue(r.shortest) {
		s.queuedRounds, s.drainedRounds = s.queuedRounds+1, 0
	} else {
		s.queuedRounds, s.drainedRounds, s.drainedAt = 0, s.drainedRounds+1, now
	}
	s.lastShortest, s.lastInFlight = r.shortest, r.mostInFlight
	s.roundRate = float64(r.acked) / max(now-r.since, time.Millisecond).Seconds()
	standing := s.standing()
	deep := r.shortest > s.minRTT+max(s.minRTT/2, 2*s.noise()) // too much for noise
	lossy := s.uses(detectHeavyLoss) && s.lossy(r)
	congested := s.overflowed(r) || lossy
	if r.limited {
		s.appLimitedAt = now
	}
	if congested {
		s.congestedAt, s.slowBurstsUntil = now, now+slowBurstsFor
	}
	if r.limited || s.phase == Compete || s.roundRate > overHalf*s.bw() { // otherwise the path has become slower
		s.countRound(now, s.srtt, r, s.large(now))
	}
	if s.uses(detectLinkShare) && r.limited && s.capacity > 0 && s.load() < wellUnderHalf { // the stream has become smaller
		s.overShareAt = 0
	}
	overFairShare := s.overFairShare(now)
	switch {
	case s.phase == Compete:
		if standing || overFairShare && congested {
			s.contendedAt = now
		}
		if lossy {
			s.yield(s.largest)
		}
	case overFairShare && s.overShareAt > s.competedAt:
		s.compete(now, int(competeKeeps*float64(s.inUse())))
	case s.phase == Down && !overFairShare && s.longerPath(r.shortest):
		s.undoDown(now, r.shortest)
	case s.phase == Down && lossy && s.slowedInDown(r):
		s.bandwidth = [2]float64{s.roundRate}
		s.downFrom.bandwidth = s.bandwidth
	case s.phase == Down, s.phase == Drain, s.trialWindow > 0:
	case r.limited && !lossy && !overFairShare: // a sender with little data has not caused the queue; stopFlooding handles the exception
	case s.uses(detectContention) && congested && s.phase == Cruise && s.rounds() > 1 && (s.contended(now) || now < s.holdUntil) && !s.alone(now):
		s.compete(now, int(competeKeeps*float64(min(s.window, s.inFlight))))
	case congested, s.queuedRounds > 1 && (deep || standing && !s.alone(now)):
		if s.phase == Cruise {
			s.contendedAt = now
		}
		s.backOff(now, r, congested)
	}
	if !s.full && !r.limited && r.fastest > 0 {
		if s.fullRounds++; r.fastest >= fullGrow*s.fullRate {
			s.fullRate, s.fullRounds = r.fastest, 0
		}
		s.full = s.fullRounds > 2
	}
	s.updateEstimate(now, r, congested)
	s.round = round{count: r.count + 1, since: now, end: s.delivered}
}

// slowerBelow is the share of the bandwidth below which a round shows that the path has become slower.
const slowerBelow = 0.8

// backOff enters Down after the round r.
func (s *Sender) backOff(now time.Duration, r round, congested bool) {
	// The path has become slower, or others have started to send. A stream that fitted may still be in Startup.
	slower := s.roundRate < slowerBelow*s.bw() && (s.phase != Startup || s.intervals > 1) && (congested || !s.alone(now))
	afterDown := s.phase == Cruise && s.rounds() == 0 && s.drainedRounds > 0 // we held back, and the losses are old
	if slower && !afterDown {
		s.bandwidth = [2]float64{s.roundRate}
	}
	if s.phase == Startup && !s.live(now) { // the queue has filled within the round, so Down must not end at once
		s.drainedRounds = 0
	}
	s.full, s.downFrom = true, before{min(s.window, s.inFlight), r.shortest, s.roundRate, s.bandwidth}
	s.enter(Down, now)
}

// slowedInDown reports whether the link was busy for all of the round r, and still delivered less than the bandwidth.
// The queue would then stay, and look like that of a download.
func (s *Sender) slowedInDown(r round) bool {
	return s.uses(detectSlowerInDown) && s.rounds() > 0 && s.queuedRounds > 0 && !r.limited &&
		r.acked >= minRateSample*s.packet && s.roundRate < slowerBelow*s.bw()
}

// cruiseTime returns how long to wait before the next probe. On a long path that is less, as the probe takes longer.
func (s *Sender) cruiseTime(now time.Duration) time.Duration {
	if s.contended(now) {
		return cruiseFor
	}
	return min(cruiseFor, max(findWithin-findRounds*s.minRTT, minCruiseRounds*s.minRTT))
}

// contended reports whether the queue has filled lately although we did not try a higher rate.
func (s *Sender) contended(now time.Duration) bool {
	return s.contendedAt > 0 && now-s.contendedAt < contendedFor
}

// inUse returns how much of the window was needed lately.
func (s *Sender) inUse() int {
	if s.phase == Down {
		return s.downFrom.window
	}
	return min(s.window, max(s.inFlight, int(s.roundRate*s.srtt.Seconds())))
}

// longerPath reports whether round trips take as long as before Down, although much less is in flight and no queue has
// overflowed. Then the path itself has become longer. But others may cause most of a queue.
func (s *Sender) longerPath(rtt time.Duration) bool {
	if !s.uses(detectLongerPath) || s.rounds() <= 1 || s.queuedRounds == 0 || s.congestedAt >= s.phaseSince {
		return false
	}
	less := time.Duration(float64(s.downFrom.window-s.inFlight) / max(1, s.downFrom.rate) * 1e9)
	return less > 2*s.noise() && s.downFrom.rtt-rtt < less/8
}

// undoDown restores the state before Down, because the path itself has become longer.
func (s *Sender) undoDown(now, rtt time.Duration) {
	s.forget(now, rtt)
	s.drops = min(s.drops, 0)
	s.bandwidth = s.downFrom.bandwidth
	s.enter(Cruise, now)
}

// roomToProbe returns how much may be in flight during Up, as time at the bandwidth: a quarter more than the path has
// needed lately. That includes delays of acknowledgements, but not a queue that is there already.
func (s *Sender) roomToProbe() time.Duration {
	used := time.Duration(float64(max(s.lastInFlight, s.mostInFlight)) / max(1, s.bw()) * 1e9)
	needed := max(s.minRTT, used-max(0, s.lastShortest-s.minRTT))
	return max(used, time.Duration(gains[Up]*float64(needed)))
}

// step starts the next phase when the current one is complete.
func (s *Sender) step(now time.Duration) {
	lasted := now - s.phaseSince
	switch s.phase {
	case Startup:
		if s.full {
			s.enter(Drain, now)
		}
	case Drain:
		if s.inFlight <= s.bdp(1) || s.rounds() > 4 {
			s.enter(Cruise, now)
		}
	case Cruise:
		if lasted > s.cruiseTime(now) && now > s.holdUntil && !s.round.limited && s.limitedTo == 0 {
			s.fullRate, s.upFor = s.bw(), s.roomToProbe()
			s.enter(Up, now)
		}
	case Up:
		switch {
		case s.rounds() > 1 && s.queuedRounds == 0 && !s.round.limited && s.bw() > 1.15*s.fullRate:
			s.full, s.fullRate, s.fullRounds = false, s.bw(), 0
			s.enter(Startup, now)
		case s.rounds() > 3, s.queuedRounds > 0 && s.rounds() > 0:
			if !s.round.limited {
				s.bandwidth = [2]float64{0, s.bandwidth[0]}
			}
			if s.bw() > max(s.downFrom.bandwidth[0], s.downFrom.bandwidth[1]) { // the last back-off, if any, was at a lower rate
				s.downFrom = before{min(s.window, s.inFlight), s.lastShortest, s.roundRate, s.bandwidth}
			}
			s.enter(Down, now)
		}
	case Down:
		switch {
		case s.rounds() > 0 && (s.drainedRounds > 0 || s.limitedTo > 0):
			s.enter(Cruise, now)
		case s.rounds() > 4 && (s.alone(now) || s.window <= minWindow*s.packet && s.roundRate > 0.9*s.bw()): // or the smallest window fills the path
			s.undoDown(now, s.lastShortest)
		case s.rounds() > 4:
			s.compete(now, s.downFrom.window)
		}
	case Compete:
		s.leaveCompete(now)
	}
}

// grow updates window and pacing rate after an acknowledgement.
func (s *Sender) grow(now time.Duration, acked, inFlight int) {
	if s.phase == Compete {
		s.growLikeReno(acked, inFlight)
		return
	}
	gain, slowBursts := gains[s.phase], s.uses(detectBurstLoss) && now < s.slowBurstsUntil
	if s.limitedTo > 0 && gain >= 1 {
		gain = max(gain, mediaGain)
		if slowBursts {
			gain = gains[Up]
			if s.uses(detectShallowQueue) && s.drops > 0 && s.ownQueue() { // the queue is too short for our bursts
				gain = min(gain, max(1, s.capacity/s.bw()))
			}
		}
	}
	if rate := gain * margin * s.bw(); rate > 0 && (s.full || rate > s.rate || slowBursts) {
		s.rate = max(rate, float64(minWindow*s.packet)/max(s.minRTT, time.Millisecond).Seconds())
	}
	most := max(s.bdp(2), s.bdp(1)+s.batched())
	if s.limitedTo > 0 || !s.full { // others may have filled the queue
		most = max(most, int(1.25*s.bw()*s.srtt.Seconds()))
	}
	most += min(burst*s.packet, max(minWindow*s.packet, int(s.bw()*burstFor.Seconds())))
	// A queue shows only after two rounds, and a short one has overflowed by then.
	if s.uses(detectProbeRoom) && s.phase == Up && s.upFor > 0 && s.limitedTo == 0 {
		most = min(most, int(s.bw()*s.upFor.Seconds())+minWindow*s.packet)
	}
	switch {
	case s.phase == Down:
		s.window = min(s.window, s.bdp(1)+s.batched())
	case s.full:
		s.window = min(s.window+acked, most)
	case s.window < most:
		s.window += acked
	}
	s.window = max(s.window, minWindow*s.packet)
}
