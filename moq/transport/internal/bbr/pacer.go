package bbr

import "time"

const (
	burst     = 10                   // packets that can be sent at once
	sendEvery = 2 * time.Millisecond // the practical resolution of a timer of one millisecond

	// batchFor is how much budget a batch of packets waits for, as time at the pacing rate (the send quantum of
	// draft-ietf-ccwg-bbr). Otherwise each acknowledgement would release a packet or two, at a system call each.
	batchFor = 2 * time.Millisecond
)

// pacer spreads packets over time: a token bucket that fills at the pacing rate. The packets of a batch have the same time.
type pacer struct {
	packet int           // size of a full packet in bytes
	rate   float64       // bytes per second
	budget float64       // bytes left after the last packet
	last   time.Duration // when that was sent
}

func (p *pacer) tokens(now time.Duration) float64 {
	most := max(float64(burst*p.packet), p.batch()-float64(p.packet)+p.rate*sendEvery.Seconds())
	return min(most, p.budget+p.rate*(now-p.last).Seconds())
}

// batch is the budget that the first packet of a batch needs: whole packets, so slow paths get them one by one.
func (p *pacer) batch() float64 {
	return float64(max(1, int(p.rate*batchFor.Seconds())/p.packet) * p.packet)
}

// allows reports whether a full packet can be sent.
func (p *pacer) allows(now time.Duration) bool {
	if now == p.last {
		return p.budget >= float64(p.packet)
	}
	// Rounding can leave the tokens just short of a batch at the time that next returns.
	return p.tokens(now) >= p.batch() || now >= p.next()
}

func (p *pacer) spend(now time.Duration, size int) {
	p.budget = max(0, p.tokens(now)-float64(size))
	p.last = now
}

// next returns when the next batch can begin; zero = now.
func (p *pacer) next() time.Duration {
	lacking := p.batch() - p.budget
	if lacking <= 0 {
		return 0
	}
	return p.last + max(time.Millisecond, time.Duration(lacking/p.rate*1e9)+1)
}
