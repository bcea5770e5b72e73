package bbr

import "time"

// aggregationFor is how long a batch is remembered at least.
const aggregationFor = 2 * time.Second

// ackAggregation measures how much is acknowledged at once, beyond what the bandwidth explains (extra_acked in
// draft-ietf-ccwg-bbr). Wi-Fi and busy hosts hold packets back and pass them on together. On a short path that
// takes many round trips, and the window has to last for the wait.
type ackAggregation struct {
	batch     int           // bytes acknowledged since batchFrom
	batchFrom time.Duration // when deliveries were last no faster than the bandwidth
	excess    [2]int        // the most above that, in this period and the previous one
	excessAt  time.Duration // when this one began
}

// observe is called for each packet that has arrived.
func (a *ackAggregation) observe(now time.Duration, size int, bandwidth float64, window int) {
	expected := int(bandwidth * (now - a.batchFrom).Seconds())
	if a.batch <= expected {
		a.batch, a.batchFrom, expected = 0, now, 0
	}
	if now-a.excessAt > aggregationFor {
		a.excess, a.excessAt = [2]int{0, a.excess[0]}, now
	}
	a.batch += size
	a.excess[0] = max(a.excess[0], min(a.batch-expected, window))
}

// extraAcked returns the bytes that the window needs on top of the path's. The smallest window covers ordinary
// delayed acknowledgements, and on a path of maxNoise or longer the window's second round trip covers batches.
func (s *Sender) extraAcked() int {
	if !s.uses(detectAggregation) {
		return 0
	}
	most := int(2 * s.bw() * (maxNoise - s.minRTT).Seconds())
	return max(0, min(max(s.excess[0], s.excess[1])-minWindow*s.packet, most))
}
