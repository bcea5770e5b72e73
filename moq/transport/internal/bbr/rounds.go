package bbr

import "time"

// rounds returns the number of rounds in this phase.
func (s *Sender) rounds() int { return s.count - s.phaseRound }

// endRound evaluates a round and starts the next one.
func (s *Sender) endRound(now time.Duration) {
	r := &s.round
	if s.uses(detectSerialization) && s.filledPipe && s.bw() > 0 {
		s.serialization = time.Duration(min(3*float64(s.packet)/s.bw(), maxSerialization.Seconds()) * 1e9)
	}
	if s.queue(r.shortest) {
		s.queuedRounds, s.drainedRounds = s.queuedRounds+1, 0
	} else {
		s.queuedRounds, s.drainedRounds, s.drainedAt = 0, s.drainedRounds+1, now
	}
	s.lastShortest, s.lastInFlight = r.shortest, r.mostInFlight
	s.roundRate = float64(r.acked) / max(now-r.since, time.Millisecond).Seconds()
	r.heavyLoss = s.uses(detectHeavyLoss) && s.heavyLoss(*r)
	r.congested = s.overflowed(*r) || r.heavyLoss
	if r.limited {
		s.appLimitedAt = now
	}
	if r.congested {
		s.congestedAt, s.slowBurstsUntil = now, now+slowBurstsFor
	}
	if r.limited || s.phase == Compete || s.roundRate > overHalf*s.bw() { // otherwise the path has become slower
		s.countRound(now, s.srtt, *r, s.large(now))
	}
	if s.uses(detectLinkShare) && r.limited && s.capacity > 0 && s.load() < wellUnderHalf { // the stream has become smaller
		s.overShareAt = 0
	}
	if s.phase == Compete {
		s.endCompeteRound(now)
	}
	s.transition(now, s.roundEvent(now))
	if s.phase == Down && r.heavyLoss && s.slowedInDown(*r) {
		s.bandwidth = [2]float64{s.roundRate}
		s.downFrom.bandwidth = s.bandwidth
	}
	if !s.filledPipe && !r.limited && r.fastest > 0 {
		if s.fullRounds++; r.fastest >= fullGrow*s.fullRate {
			s.fullRate, s.fullRounds = r.fastest, 0
		}
		s.filledPipe = s.fullRounds > 2
	}
	s.updateEstimate(now, *r)
	s.round = round{count: r.count + 1, since: now, end: s.delivered}
}

// slowerBelow is the share of the bandwidth below which a round shows that the path has become slower.
const slowerBelow = 0.8

// slowerPath reports whether the round shows that the path has become slower, or that others have started to send.
func (s *Sender) slowerPath(now time.Duration) bool {
	if s.phase == Cruise && s.rounds() == 0 && s.drainedRounds > 0 { // we held back in Down, and the losses are old
		return false
	}
	// A stream that fitted may still be in Startup.
	return s.roundRate < slowerBelow*s.bw() && (s.phase != Startup || s.intervals > 1) && (s.round.congested || !s.alone(now))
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

// longerPath reports whether round trips take as long as before Down, although much less is in flight and no queue has
// overflowed. Then the path itself has become longer. But others may cause most of a queue.
func (s *Sender) longerPath(rtt time.Duration) bool {
	if !s.uses(detectLongerPath) || s.rounds() <= 1 || s.queuedRounds == 0 || s.congestedAt >= s.phaseSince {
		return false
	}
	less := time.Duration(float64(s.downFrom.window-s.inFlight) / max(1, s.downFrom.rate) * 1e9)
	return less > 2*s.noise() && s.downFrom.rtt-rtt < less/8
}
