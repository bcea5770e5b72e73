package bbr

import "time"

const (
	sawtoothFor     = 2 * time.Second // more than a download takes from one loss to the next
	minSawtooth     = 4 * time.Millisecond
	minDrops        = 6
	maxDrops        = 8
	crossTrafficFor = 10 * time.Second
)

// crossTraffic detects other senders while our application is idle now and then. A download fills the
// queue until packets are dropped, and then slows down. So round-trip times rise and fall, and
// packets are lost when they are longest. Radio loses packets at any time.
type crossTraffic struct {
	sawtooth   [2]span // round-trip times of this interval and the previous one
	sawtoothAt time.Duration
	top        bool          // the last round-trip time was among the longest of them
	drops      int           // rounds with losses at that point, minus twice those with other losses
	seen       time.Duration // when others last had less than half because of us
}

func (r *crossTraffic) observe(now, rtt time.Duration) {
	if now-r.sawtoothAt > sawtoothFor {
		r.sawtooth, r.sawtoothAt = [2]span{{}, r.sawtooth[0]}, now
	}
	r.sawtooth[0].add(rtt)
	height := r.sawtooth[1].max - r.sawtooth[1].min
	r.top = min(height, r.sawtooth[0].max-r.sawtooth[0].min) >= minSawtooth && (rtt-r.sawtooth[1].max).Abs() <= height/4
}

// countRound evaluates a round. lostTop: packets were lost while round trips were longest. large: we use
// more than half of the path.
func (r *crossTraffic) countRound(now time.Duration, lostTop, lost, large bool) {
	switch {
	case lostTop:
		r.drops = min(r.drops+1, maxDrops)
	case lost:
		r.drops = max(r.drops-2, 0)
	}
	if r.drops >= minDrops && large {
		r.seen = now
	}
}

// overFairShare reports whether we keep others from getting their half.
func (r *crossTraffic) overFairShare(now time.Duration) bool {
	return r.seen > 0 && now-r.seen < crossTrafficFor
}
