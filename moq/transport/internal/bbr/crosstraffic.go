package bbr

import "time"

const (
	// A loss is taken for a drop if the packets next to it waited as long as almost any, and for a random one if they
	// clearly did not. See [Sender.rank].
	dropRank       = 0.92
	randomLossRank = 0.7

	// Waits that differ by an eighth are equally long, within these limits: busy hosts add a few milliseconds.
	minSameWait, maxSameWait = 2 * time.Millisecond, 7 * time.Millisecond

	minWait   = 4 * time.Millisecond // a shorter wait may be noise
	keepEvery = 31                   // packets; a prime, so as not to follow the rhythm of frames

	minDrops        = 3 // evidence of others
	maxDrops        = 6
	maxRandomLosses = 12              // and against them, which a path that loses packets anyway builds up
	randomLossFor   = 4 * time.Second // such a path has one within this time

	crossTrafficFor    = 10 * time.Second // how long the evidence holds after the last drop,
	crossTrafficRounds = 100              // or up to twice that for so many rounds: a download may overflow the queue that rarely
)

// crossTrafficDetector detects downloads beside us. A download fills the queue until packets are dropped, so those
// are lost when round trips are longest. Radio loses packets at any time.
type crossTrafficDetector struct {
	latest       [2]time.Duration  // round-trip times, the newest first
	history      [64]time.Duration // the longer of them, for some thousand packets
	packets      int
	drops        int           // overflows, minus twice the rounds with random losses
	dropAt       time.Duration // the last of the former
	randomLossAt time.Duration // and of the latter
	overShareAt  time.Duration // when we last took more than half beside a download
}

// observe is called for each packet that has arrived.
func (c *crossTrafficDetector) observe(rtt time.Duration) {
	if rtt != c.latest[0] || c.packets%4 == 0 { // the packets of one acknowledgement have the same
		c.latest = [2]time.Duration{rtt, c.latest[0]}
	}
	if c.packets%keepEvery == 0 {
		c.history[c.packets/keepEvery%len(c.history)] = max(c.latest[0], c.latest[1])
	}
	c.packets++
}

// rank returns the share of recent packets that waited no longer than those next to the lost packet p; zero if these
// did not wait.
func (s *Sender) rank(p packetState) float64 {
	rtt, floor := p.near, min(s.floor[0], s.floor[1])
	if rtt == 0 { // the acknowledgement that shows the loss is the first to pass it
		rtt = max(s.latest[0], s.latest[1])
	}
	// Only a sender without pauses can keep a queue full all the time.
	if rtt < floor+minWait && (p.limited || !s.queue(rtt)) {
		return 0
	}
	all, shorter, same := 1, 1, min(max((rtt-s.minRTT)/8, minSameWait), maxSameWait)
	for _, h := range s.history {
		if h > 0 && h >= floor { // shorter ones may be of a path that is gone
			all++
			if h <= rtt+same {
				shorter++
			}
		}
	}
	return float64(shorter) / float64(all)
}

// countRound evaluates a round. large: we use more than half of the path.
func (c *crossTrafficDetector) countRound(now, srtt time.Duration, last round, large bool) {
	switch {
	case last.peak > 2*last.randomLoss && now-c.dropAt < 3*srtt: // one overflow lasts for a few rounds
	case last.peak > 2*last.randomLoss:
		if now-c.dropAt > 2*crossTrafficFor {
			c.drops = min(c.drops, 1)
		}
		if now-c.randomLossAt > randomLossFor {
			c.drops = max(c.drops, 0)
		}
		c.drops, c.dropAt = min(c.drops+1, maxDrops), now
	case last.lost > 0 && 3*last.randomLoss >= last.lost:
		c.randomLossAt = now
		if c.drops = max(c.drops-2, -maxRandomLosses); c.drops <= 0 {
			c.overShareAt = 0
		}
	}
	if large && c.drops >= minDrops {
		c.overShareAt = max(c.overShareAt, c.dropAt)
	}
}

// large reports whether we used more than half of the path in the last round.
func (s *Sender) large(now time.Duration) bool {
	return s.roundRate > overHalf*s.bw() && (!s.uses(detectLinkShare) || !s.live(now) || s.load() > overHalf)
}

// overFairShare reports whether we keep others from getting their half.
func (s *Sender) overFairShare(now time.Duration) bool {
	return s.uses(detectCrossTraffic) && s.overShareAt > 0 &&
		now-s.overShareAt < max(crossTrafficFor, min(crossTrafficRounds*s.srtt, 2*crossTrafficFor))
}

// pushing reports whether we send faster than the path is known to deliver. Such packets overflow a queue
// without any help from others.
func (s *Sender) pushing(now time.Duration) bool {
	switch {
	case s.phase == Compete:
		return false
	case s.appLimitedTo > 0:
		return s.ownQueue() && now >= s.slowBurstsUntil
	}
	return s.phase == Up || s.phase == Startup
}
