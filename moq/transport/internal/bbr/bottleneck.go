package bbr

import "time"

const (
	fitFor     = time.Second            // older acknowledgements count less and less
	minFitFor  = 300 * time.Millisecond // less says little about the rate of a stream
	minSamples = 8
	// minSpread is how much the pauses must vary beyond the bytes sent in them, from 0 to 1. Packets that
	// leave evenly do not tell the two apart.
	minSpread = 0.2

	// ownDrain is the drain from which a queue counts as ours alone.
	ownDrain = 0.88
)

// bottleneck is what the bursts and pauses of a live stream show about the slowest link. While packets
// wait there, each of ours lengthens the round trip by the time that the link takes for it, and in a pause the
// queue drains as fast as others leave room. So from one acknowledgement to the next
//
//	longer = bytes/capacity - drain*pause
//
// which is fitted by least squares. Jitter and a longer path do not follow the pauses, and cancel out.
type bottleneck struct {
	capacity float64       // bytes per second
	load     float64       // our rate as a share of that
	drain    float64       // 1 if nobody else sends; our share of a link that is full
	fitAt    time.Duration // when these were last updated

	bloatedSince   time.Duration // zero if the queue is short
	previous, last ack
	sums
}

// ack is the newest packet of an acknowledgement.
type ack struct {
	at, sentAt time.Duration
	rtt, queue time.Duration // queue is the part of rtt above the shortest
	delivered  int
	bloated    bool
	free       bool // the application chose when it was sent. Otherwise pauses are an echo of the queue
}

// sums are those of the fit: b = bytes, p = pause, l = longer.
type sums struct {
	samples, bb, bp, pp, bl, pl float64
	got, took                   float64 // bytes and seconds, of all acknowledgements
}

// observe is called for each packet. Those of one acknowledgement have the same time.
func (b *bottleneck) observe(a ack) {
	if a.at != b.last.at {
		b.add(b.previous, b.last)
		b.previous = b.last
	}
	b.last = a
}

func (b *bottleneck) add(from, to ack) {
	switch {
	case !to.bloated:
		b.bloatedSince = 0
	case !from.bloated: // the link may have become slower
		b.sums, b.bloatedSince = sums{}, to.at
		return
	}
	keep := fitFor.Seconds() / (fitFor + to.at - from.at).Seconds()
	bytes := float64(to.delivered - from.delivered)
	b.sums = sums{
		keep * b.samples, keep * b.bb, keep * b.bp, keep * b.pp, keep * b.bl, keep * b.pl,
		keep*b.got + bytes, keep*b.took + (to.at - from.at).Seconds(),
	}
	if !to.free || from.queue <= max(2*time.Millisecond, to.sentAt-from.sentAt) { // the queue may have run empty
		return
	}
	pause, longer := (to.sentAt - from.sentAt).Seconds(), (to.rtt - from.rtt).Seconds()
	b.samples++
	b.bb, b.bp, b.pp = b.bb+bytes*bytes, b.bp+bytes*pause, b.pp+pause*pause
	b.bl, b.pl = b.bl+bytes*longer, b.pl+pause*longer
	det := b.bb*b.pp - b.bp*b.bp
	if det <= minSpread*b.bb*b.pp || b.samples <= minSamples || b.took <= minFitFor.Seconds() {
		return
	}
	perByte := max((b.bl*b.pp-b.pl*b.bp)/det, 1e-12)
	b.capacity, b.load, b.fitAt = 1/perByte, b.served()*perByte, to.at
	b.drain = (b.bl*b.bp - b.pl*b.bb) / det
}

// served returns the bytes per second that were delivered lately.
func (b *bottleneck) served() float64 { return b.got / b.took }

// ownQueue reports whether only our own bursts wait at the bottleneck.
func (b *bottleneck) ownQueue() bool { return b.drain >= ownDrain }

// flooding reports whether a long queue has been there for a while, and most of it is ours.
func (b *bottleneck) flooding() bool {
	return b.bloatedSince > 0 && b.fitAt >= b.bloatedSince+2*standFor && min(b.drain, b.load) >= overHalf
}
