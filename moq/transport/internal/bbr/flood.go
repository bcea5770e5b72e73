package bbr

import (
	"math"
	"time"
)

const (
	shortfallFor = 400 * time.Millisecond // length of an interval
	shortfalls   = 3                      // consecutive intervals; a download that starts fills most queues sooner
	minGrowthOf  = 0.06                   // share of an interval by which round trips grow; less may be jitter

	trialKeeps = 0.8  // share of the bytes in flight
	sameRate   = 0.15 // rates that differ by less are the same
	retrialFor = 10 * time.Second
)

// shortfall tracks a path that delivers less than we send: its queue grows, or drops the rest. Unlike [bottleneck] this
// needs no bursts, so it also works for sound. But a download that starts has the same effect, and waiting for its queue to
// empty would stall the stream for seconds. So a trial comes first, with a little less in flight: a link that has only
// our packets to send keeps its rate.
type shortfall struct {
	began     ack      // the start of this interval
	intervals int      // consecutive ones with a shortfall
	carried   delivery // in those

	trialAt     time.Duration // when the last trial began
	trialWindow int           // zero: no trial is in progress
}

// restart ends the shortfall and its trial. The next interval begins at a.
func (f *shortfall) restart(a ack) { *f = shortfall{began: a, trialAt: f.trialAt} }

// outrunning updates the shortfall, and reports whether the path has proved slower than the stream.
func (s *Sender) outrunning(now time.Duration) bool {
	from, to := s.began, s.previous
	if !from.bloated || !to.bloated {
		s.restart(to)
		return false
	}
	longer := to.rtt - from.rtt
	took := to.sentAt - from.sentAt + longer
	if took < shortfallFor {
		return false
	}
	s.began = to
	delivered, lost := float64(to.delivered-from.delivered), float64(to.lost-from.lost)
	if s.trialWindow > 0 {
		if math.Abs(delivered/took.Seconds()/s.carried.rate()-1) < sameRate {
			return from.sentAt >= s.trialAt // only these packets show the effect
		}
		s.restart(to)
		return false
	}
	if growth := longer.Seconds() / took.Seconds(); growth < minGrowthOf && (1-growth)*delivered > (1-maxLoss)*(delivered+lost) {
		s.restart(to)
		return false
	}
	s.carried = s.carried.with(delivered, took, shortfallFor)
	if s.intervals++; s.intervals < shortfalls {
		return false
	}
	if s.trialAt > 0 && now-s.trialAt < retrialFor { // a link whose rate varies fails the trial, but the shortfall returns
		return true
	}
	s.trialAt, s.trialWindow = now, int(trialKeeps*float64(s.inFlight))
	return false
}

// stopFlooding slows down a live stream that fills a deep queue. Such a stream still runs out of data, and loses
// nothing for seconds. This does not wait for the end of the round, which grows with the queue.
func (s *Sender) stopFlooding(now time.Duration) {
	if s.limitedTo == 0 && !s.live(now) || s.phase == Down || s.phase == Compete {
		s.restart(ack{})
		return
	}
	outrunning := s.outrunning(now)
	if s.trialWindow > 0 {
		s.limitEstimate(now, s.carried.rate())
	}
	if !outrunning && (s.fitAt < s.phaseSince || !s.flooding()) {
		return
	}
	s.bandwidth, s.full, s.slowBurstsUntil = [2]float64{s.served.rate()}, true, now+slowBurstsFor
	s.limitEstimate(now, s.bw())
	s.awaitGrowth(s.bottleneck.last)
	if !outrunning && !s.ownQueue() {
		if s.contended(now) {
			s.overShareAt = now
			s.compete(now, min(s.window, s.inFlight))
			return
		}
		s.contendedAt = now
	}
	s.downFrom = before{min(s.window, s.inFlight), s.latest[0], s.bw(), s.bandwidth}
	s.enter(Down, now)
}
