package bbr

import "time"

const (
	sawtoothFor     = 2 * time.Second // more than a download takes from one loss to the next
	minSawtooth     = 4 * time.Millisecond
	minDrops        = 6  // evidence of others
	maxDrops        = 12 // and on a lossy path
	crossTrafficFor = 10 * time.Second
)

// crossTraffic detects other senders while our application is idle now and then. A download fills the
// queue until packets are dropped, and then slows down. So round-trip times rise and fall, and
// packets are lost when they are longest. Radio loses packets at any time.
type crossTraffic struct {
	sawtooth   [2]span // round-trip times of this interval and the previous one
	sawtoothAt time.Duration
	top        bool          // the last round-trip time was among the longest of them
	drops      int           // rounds with most losses at that point, minus twice those with other losses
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

// countRound evaluates a round. large: we use more than half of the path. lossy: it loses many packets,
// which may be radio, or our own bursts in a short queue; it takes more evidence to tell.
func (r *crossTraffic) countRound(now time.Duration, last round, large, lossy bool) {
	switch {
	case 2*last.peak > last.lost:
		r.drops = min(r.drops+1, maxDrops)
	case last.lost > 0:
		r.drops = max(r.drops-2, 0)
	}
	if large && (r.drops == maxDrops || r.drops >= minDrops && !lossy) {
		r.seen = now
	}
}

// overFairShare reports whether we keep others from getting their half.
func (r *crossTraffic) overFairShare(now time.Duration) bool {
	return r.seen > 0 && now-r.seen < crossTrafficFor
}
