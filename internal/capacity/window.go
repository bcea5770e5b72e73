package capacity

import "time"

// Overhead is what the rates of flows add to their payload for packet headers, in percent.
const Overhead = 5

// leastOverhead is what the headers of a full QUIC packet add, in percent: about 30 bytes in 1,450. That is less than
// Overhead, so flows can get a little more than crosses the wire.
const leastOverhead = 2

// leastPayload is the share of a full link, in percent, that is left for media even if the frames are small.
const leastPayload = 82

// window counts what a link delivers from some time on.
type window struct {
	begins time.Time
	bits   uint64 // what the flows have received
	wire   wireCount
}

// usable returns what the flows could have received, in bit/s. They get less than that while the link carries what was
// queued for broadcasts that have left, or data waits for a lost packet. They get more when that packet is repaired.
func (w window) usable(now time.Time) uint64 {
	received := perSecond(w.bits, now.Sub(w.begins))
	if w.wire.bits == 0 { // the link is not probed
		return received
	}
	onTheWire := w.wire.rate()
	most := onTheWire * (100 + Overhead) / (100 + leastOverhead)
	return min(max(received, percent(onTheWire, leastPayload)), most)
}

// wireCount adds up what has crossed a link. It keeps its own time, because a window of half a second can have one probe
// more or less, which is a tenth of them.
type wireCount struct {
	bits uint64
	took time.Duration
}

func (c *wireCount) add(s Sample) {
	c.bits += s.WireBits
	c.took += s.WireTime
}

// rate returns the mean rate of the count in bit/s.
func (c wireCount) rate() uint64 { return perSecond(c.bits, c.took) }

func perSecond(bits uint64, took time.Duration) uint64 {
	return uint64(float64(bits) / max(took, time.Millisecond).Seconds())
}

// peak follows the highest rate that a link has kept up for a whole period.
type peak struct {
	rate uint64 // on the wire, in bit/s
	part wireCount
}

// add counts only what was on the wire, since flows get a burst whenever a lost packet is repaired.
func (p *peak) add(s Sample, period time.Duration) {
	if p.part.add(s); p.part.took >= period {
		p.rate, p.part = max(p.rate, p.part.rate()), wireCount{}
	}
}
