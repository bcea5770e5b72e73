package bbr

import (
	"math"
	"time"
)

// The constants of RFC 9438, sections 4.1.1 and 4.3.
const (
	cubicC     = 0.4
	cubicBeta  = 0.7
	cubicAlpha = 3 * (1 - cubicBeta) / (1 + cubicBeta)
)

// cubic is a download with CUBIC (RFC 9438). Slow start and pacing are those of reno. Windows are in packets.
type cubic struct {
	*reno
	cwnd, prior float64 // now, and before the last reduction
	wMax, wEst  float64
	k           float64       // seconds from the epoch until the window is wMax again
	epoch       time.Duration // when congestion avoidance began; zero: it has not
}

func newCubic() *cubic { return &cubic{reno: newReno()} }

// curve is W_cubic (section 4.2).
func (c *cubic) curve(t time.Duration) float64 {
	d := t.Seconds() - c.k
	return cubicC*d*d*d + c.wMax
}

func (c *cubic) Acked(now time.Duration, number int64, size, inFlight int, rtt time.Duration) {
	if c.window < c.threshold {
		c.reno.Acked(now, number, size, inFlight, rtt)
		return
	}
	if rtt > 0 {
		c.srtt += (rtt - c.srtt) / 8
	}
	if number <= c.cut || inFlight+3*packet < c.window {
		return
	}
	if c.epoch == 0 {
		c.cwnd = float64(c.window) / packet
		if c.wMax == 0 { // slow start has ended without a loss (section 4.10)
			c.wMax, c.prior = c.cwnd, c.cwnd
		}
		c.epoch, c.wEst, c.k = now, c.cwnd, math.Cbrt((c.wMax-c.cwnd)/cubicC)
	}
	acked, alpha := float64(size)/packet, cubicAlpha
	if c.wEst >= c.prior {
		alpha = 1
	}
	c.wEst += alpha * acked / c.cwnd
	if t := now - c.epoch; c.curve(t) < c.wEst { // the Reno-friendly region (section 4.3)
		c.cwnd = max(c.cwnd, c.wEst)
	} else { // the concave and the convex one (4.4 and 4.5)
		target := min(max(c.curve(t+c.srtt), c.cwnd), 1.5*c.cwnd)
		c.cwnd += acked * (target - c.cwnd) / c.cwnd
	}
	c.window = max(c.window, int(c.cwnd*packet))
}

// Lost reduces the window (section 4.6), with fast convergence (4.7).
func (c *cubic) Lost(number int64) {
	if number <= c.cut {
		return
	}
	c.prior, c.epoch = float64(c.window)/packet, 0
	if c.prior < c.wMax {
		c.wMax = c.prior * (1 + cubicBeta) / 2
	} else {
		c.wMax = c.prior
	}
	c.window = max(2*packet, int(cubicBeta*float64(c.window)))
	c.threshold, c.cut = c.window, c.largest
}

func (c *cubic) Marked(int) { c.Lost(c.largest - int64(c.window/packet)) }
