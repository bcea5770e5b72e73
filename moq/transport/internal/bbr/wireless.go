package bbr

import "time"

const (
	jitterFor      = 2 * time.Second // older jumps count less and less
	wirelessJitter = 0.02            // seconds of jumps per second
	wirelessLosses = 4               // evidence against downloads, see [crossTrafficDetector]
)

// jitterEstimator measures how much round-trip times jump. Those behind a queue grow packet by packet.
type jitterEstimator struct {
	lastRTT, lastRTTAt time.Duration
	jumps              float64 // seconds per second
}

// observe is called for each packet that has arrived. An increase of up to step is attributed to queueing.
func (j *jitterEstimator) observe(now, rtt, step time.Duration) {
	if j.lastRTT > 0 {
		j.jumps = fade(now-j.lastRTTAt, jitterFor)*j.jumps + max(0, rtt-j.lastRTT-step).Seconds()/jitterFor.Seconds()
	}
	j.lastRTT, j.lastRTTAt = rtt, now
}

// wireless reports whether the link itself delays and loses packets, and has no lasting queue. Such a link often resembles a
// short queue filled by a download.
func (s *Sender) wireless(now time.Duration) bool {
	return s.uses(detectWireless) && s.jumps > wirelessJitter && s.drops <= -wirelessLosses && now-s.drainedAt < time.Second
}
