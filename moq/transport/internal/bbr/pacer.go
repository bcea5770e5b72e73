package bbr

import "time"

const (
	burst     = 10                   // packets that can be sent at once
	sendEvery = 2 * time.Millisecond // the practical resolution of a timer of one millisecond
)

// pacer spreads packets over time: a token bucket that fills at the pacing rate.
type pacer struct {
	packet int           // size of a full packet in bytes
	rate   float64       // bytes per second
	budget float64       // bytes left after the last packet
	last   time.Duration // when that was sent
}

func (p *pacer) tokens(now time.Duration) float64 {
	most := max(float64(burst*p.packet), p.rate*sendEvery.Seconds())
	return min(most, p.budget+p.rate*(now-p.last).Seconds())
}

func (p *pacer) spend(now time.Duration, size int) {
	p.budget = max(0, p.tokens(now)-float64(size))
	p.last = now
}

// next returns when a full packet can be sent; zero = now.
func (p *pacer) next() time.Duration {
	lacking := float64(p.packet) - p.budget
	if lacking <= 0 {
		return 0
	}
	return p.last + max(time.Millisecond, time.Duration(lacking/p.rate*1e9)+1)
}
