package bbr

import (
	"sync/atomic"
	"time"
)

// knownFor is how long a queue proves that the path has no more capacity.
const knownFor = 30 * time.Second

// capacityEstimate is the estimated capacity of the path. Applications choose a quality by it.
type capacityEstimate struct {
	bytes atomic.Uint64 // per second
	most  float64       // rate at which packets had to wait
	until time.Duration // how long that is valid
}

// Estimate returns the estimated capacity in bytes per second; zero: not known yet. Any goroutine
// can call it.
func (e *capacityEstimate) Estimate() uint64 { return e.bytes.Load() }

// limitEstimate notes that the path carries no more than rate.
func (e *capacityEstimate) limitEstimate(now time.Duration, rate float64) {
	e.most, e.until = rate, now+knownFor
	e.bytes.Store(uint64(rate))
}

// updateEstimate updates the estimate after a round. If the application sends less than the path can carry,
// only that is measured. Then twice as much should be possible, unless its bursts arrived more
// slowly than they were sent.
func (s *Sender) updateEstimate(now time.Duration, r round) {
	rate := s.bw()
	if s.phase == Compete {
		rate = s.roundRate
	}
	switch {
	case s.queuedRounds > 0 && now < s.until && s.roundRate > slowerBelow*s.most:
		// The link was busy for all of the round. If it had become faster, the round would show that, not only its best sample.
		s.most, s.until = max(min(rate, s.most), s.roundRate), now+knownFor
	case r.congested || s.queuedRounds > 0 || r.held && r.fastest > 0.9*rate:
		s.most, s.until = max(rate, s.roundRate), now+knownFor
	case rate > 1.1*s.most:
		s.until = 0
	}
	if r.limited {
		rate *= mediaGain
	}
	if now < s.until {
		rate = min(rate, s.most)
	}
	s.bytes.Store(uint64(rate))
}
