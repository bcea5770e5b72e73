package capacity

import "time"

// leastPayload is the share of a full link, in percent, that is left for media even if the frames are small.
const leastPayload = 82

// window counts what a link delivers from some time on.
type window struct {
	begins         time.Time
	bits, wireBits uint64
}

// received returns the bits that the flows have received, limited to what has crossed the link in the window. When a lost
// packet is repaired, flows also get data that crossed it earlier. The limit has a tolerance because wireBits grows only
// at each probe, and so can be a tenth short after half a second.
func (w window) received() uint64 {
	if w.wireBits == 0 { // the link is not probed
		return w.bits
	}
	return min(w.bits, percent(w.wireBits, 100+tolerance))
}

// usable returns what the flows could have received, in bit/s. That is more while the link carries what was queued for
// broadcasts that have left, or data waits for a lost packet.
func (w window) usable(now time.Time) uint64 {
	return w.perSecond(max(w.received(), percent(w.wireBits, leastPayload)), now)
}

func (w window) perSecond(bits uint64, now time.Time) uint64 {
	return uint64(float64(bits) / max(now.Sub(w.begins), time.Millisecond).Seconds())
}

// peak follows the highest usable rate that a link has kept up for a whole period.
type peak struct {
	rate uint64 // in bit/s
	part window
}

// add counts only what was on the wire, since flows get a burst whenever a lost packet is repaired.
func (p *peak) add(now time.Time, wireBits uint64, period time.Duration) {
	p.part.wireBits += wireBits
	if now.Sub(p.part.begins) >= period {
		p.rate, p.part = max(p.rate, p.part.usable(now)), window{begins: now}
	}
}
