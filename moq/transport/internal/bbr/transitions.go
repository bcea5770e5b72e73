package bbr

import (
	"slices"
	"time"
)

// event is a reason to change the phase.
type event uint8

const (
	noEvent        event = iota
	pipeFilled           // the delivery rate has stopped growing
	queueDrained         // or the application has nothing to keep a queue with
	probeDue             // Cruise has lasted long enough
	bandwidthGrew        // a probe has found much more
	probeDone            // it has built a queue, or found nothing
	congestion           // a queue has overflowed or stays
	overused             // a live stream sends more than the path delivers
	pathLonger           // holding back does not shorten round trips, and nobody else is there
	queueStays           // holding back does not empty the queue, so others fill it
	overShare            // we take more than half beside a download
	contention           // the queue overflows again although we do not probe
	competitorGone       // there has been no queue for a while
	recheckDue           // the queue may be our own by now
)

// transitions is the state machine. An event has no effect in other phases.
var transitions = [...]struct {
	from []Phase
	to   Phase
}{
	pipeFilled:     {[]Phase{Startup}, Drain},
	queueDrained:   {[]Phase{Drain, Down}, Cruise},
	probeDue:       {[]Phase{Cruise}, Up},
	bandwidthGrew:  {[]Phase{Up}, Startup},
	probeDone:      {[]Phase{Up}, Down},
	congestion:     {[]Phase{Startup, Cruise, Up}, Down},
	overused:       {[]Phase{Startup, Drain, Cruise, Up}, Down},
	pathLonger:     {[]Phase{Down}, Cruise},
	queueStays:     {[]Phase{Down}, Compete},
	overShare:      {[]Phase{Startup, Drain, Cruise, Up, Down}, Compete},
	contention:     {[]Phase{Cruise}, Compete},
	competitorGone: {[]Phase{Compete}, Cruise},
	recheckDue:     {[]Phase{Compete}, Down},
}

// transition makes every change of phase, and sets what the new phase starts with. The events come from
// [Sender.roundEvent], [Sender.overuseEvent] and [Sender.progressEvent], in that order.
func (s *Sender) transition(now time.Duration, e event) {
	if !slices.Contains(transitions[e].from, s.phase) {
		return
	}
	inFlight := min(s.window, s.inFlight)
	switch e {
	case probeDue:
		s.fullRate, s.upFor = s.bw(), s.roomToProbe()
	case bandwidthGrew:
		s.filledPipe, s.fullRate, s.fullRounds = false, s.bw(), 0
	case probeDone:
		// Only a probe that has filled the path can show that it is slower. s.round has just begun, and cannot tell.
		if s.appLimitedAt <= s.phaseSince && s.bandwidth[0] > 0 {
			s.bandwidth = [2]float64{0, s.bandwidth[0]}
		}
		if s.bw() > max(s.downFrom.bandwidth[0], s.downFrom.bandwidth[1]) { // the last back-off, if any, was at a lower rate
			s.downFrom = checkpoint{inFlight, s.lastShortest, s.roundRate, s.bandwidth}
		}
	case congestion:
		if s.phase == Cruise {
			s.contendedAt = now
		}
		if s.slowerPath(now) {
			s.bandwidth = [2]float64{s.roundRate}
		}
		if s.phase == Startup && !s.live(now) { // the queue has filled within the round, so Down must not end at once
			s.drainedRounds = 0
		}
		s.filledPipe, s.downFrom = true, checkpoint{inFlight, s.lastShortest, s.roundRate, s.bandwidth}
	case overused:
		s.filledPipe, s.downFrom = true, checkpoint{inFlight, s.latest[0], s.bw(), s.bandwidth}
	case pathLonger:
		s.forget(now, s.lastShortest)
		s.drops, s.bandwidth = min(s.drops, 0), s.downFrom.bandwidth
	case queueStays:
		s.startCompeting(now, s.downFrom.window)
	case overShare:
		s.startCompeting(now, int(competeKeeps*float64(s.inUse())))
	case contention:
		s.startCompeting(now, int(competeKeeps*float64(inFlight)))
	case competitorGone:
		s.bandwidth = [2]float64{s.roundRate}
	case recheckDue:
		s.bandwidth = [2]float64{s.roundRate}
		s.downFrom = checkpoint{s.window, s.lastShortest, s.roundRate, s.bandwidth}
		s.holdUntil = now + competeExitRounds*s.srtt
	}
	s.phase, s.phaseSince, s.phaseRound = transitions[e].to, now, s.count
	s.sharedPhase.Store(uint32(s.phase))
}

// roundEvent returns what follows from the round that has just ended.
func (s *Sender) roundEvent(now time.Duration) event {
	r, overFairShare := &s.round, s.overFairShare(now)
	deep := r.shortest > s.minRTT+max(s.minRTT/2, 2*s.noise()) // too much for noise
	switch {
	case overFairShare && s.overShareAt > s.competedAt:
		return overShare
	case s.phase == Down && !overFairShare && s.longerPath(r.shortest):
		return pathLonger
	case s.pauseWindow > 0: // the pause distorts the round
		return noEvent
	case r.limited && !r.heavyLoss && !overFairShare: // a sender with little data has not caused the queue, but see overuseEvent
		return noEvent
	case s.uses(detectContention) && r.congested && s.phase == Cruise && s.rounds() > 1 &&
		(s.contended(now) || now < s.holdUntil) && !s.alone(now):
		return contention
	case r.congested, s.queuedRounds > 1 && (deep || s.standing() && !s.alone(now)):
		return congestion
	}
	return noEvent
}

// progressEvent returns the event that ends the current phase, if that is complete.
func (s *Sender) progressEvent(now time.Duration) event {
	lasted, rounds := now-s.phaseSince, s.rounds()
	switch s.phase {
	case Startup:
		if s.filledPipe {
			return pipeFilled
		}
	case Drain:
		if s.inFlight <= s.bdp(1) || rounds > 4 {
			return queueDrained
		}
	case Cruise:
		if lasted > s.cruiseTime(now) && now > s.holdUntil && !s.round.limited && s.appLimitedTo == 0 {
			return probeDue
		}
	case Up:
		switch {
		case rounds > 1 && s.queuedRounds == 0 && !s.round.limited && s.bw() > 1.15*s.fullRate:
			return bandwidthGrew
		case rounds > 3, s.queuedRounds > 0 && rounds > 0:
			return probeDone
		}
	case Down:
		switch {
		case rounds > 0 && (s.drainedRounds > 0 || s.appLimitedTo > 0):
			return queueDrained
		case rounds > 4 && (s.alone(now) || s.window <= minWindow*s.packet && s.roundRate > 0.9*s.bw()): // or the smallest window fills the path
			return pathLonger
		case rounds > 4:
			return queueStays
		}
	case Compete:
		suspect := now-s.drainedAt > competeFor || s.live(now) && s.ownQueue()
		switch {
		case s.alone(now) || now-s.contendedAt > max(competeExitFor, competeExitRounds*s.srtt):
			return competitorGone
		case s.uses(detectCompetitorGone) && (lasted > competeForAtMost || lasted > competeFor && suspect):
			return recheckDue
		}
	}
	return noEvent
}
