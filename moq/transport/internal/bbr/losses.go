package bbr

import "time"

// lossEstimator distinguishes a full queue from a bad link.
type lossEstimator struct {
	random  lossCount // of some thousand packets, only those lost while round trips were short
	usual   lossCount // of rounds without a full queue
	current lossCount // of the sample in progress
}

// lossCount counts sent and lost bytes.
type lossCount struct{ lost, sent int }

// add adds a round. Data older than the newest bytes counts less and less.
func (t *lossCount) add(r round, newest int) {
	t.lost += r.lost
	if t.sent += r.lost + r.acked; t.sent > newest {
		t.lost, t.sent = t.lost/2, t.sent/2
	}
}

// share returns the share of lost bytes, assuming that at least this many were sent.
func (t lossCount) share(least int) float64 { return float64(t.lost) / float64(max(t.sent, least)) }

// overflowed reports whether a full queue has dropped packets in a round: several times more than
// the path loses without one.
func (s *Sender) overflowed(r round) bool {
	s.random.add(round{lost: r.randomLoss, acked: r.acked}, 2000*s.packet)
	if r.dropped == 0 {
		s.usual.add(r, 1000*s.packet)
		return false
	}
	return !s.uses(detectRandomLoss) || float64(r.dropped) > 3*s.usual.share(100*s.packet)*float64(r.acked)
}

// tooLossyForReno reports whether so many packets are lost that senders that slow down for each loss
// could not fill the path.
func (s *Sender) tooLossyForReno() bool {
	return s.uses(detectLossyLink) && s.random.share(200*s.packet) > 0.01
}

// alone reports whether nobody else can be keeping the queue full: we keep nobody from their half,
// and the application limits us, the path is too lossy for others, or it only seems to have a queue.
func (s *Sender) alone(now time.Duration) bool {
	return !s.overFairShare(now) && (s.live(now) || s.tooLossyForReno() || s.wireless(now))
}

// heavyLoss reports whether more is lost than is acceptable on any path.
func (s *Sender) heavyLoss(r round) bool {
	if r.lost >= r.acked && r.lost > minWindow*s.packet {
		return true
	}
	s.current.lost += r.lost
	s.current.sent += r.lost + r.acked
	if s.current.sent < lossSample*s.packet {
		return false
	}
	too := s.current.share(1) > maxLoss
	s.current = lossCount{}
	return too
}
