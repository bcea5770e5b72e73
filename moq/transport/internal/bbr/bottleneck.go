package bbr

import "time"

const (
	fitFor     = time.Second            // older acknowledgements count less and less
	meanFor    = 2 * time.Second        // longer than a key frame takes
	minFitFor  = 300 * time.Millisecond // less says little about the rate of a stream
	minSamples = 16
	// minSpread is the least 1 - r² between bytes and pauses: evenly paced packets cannot separate the two.
	minSpread = 0.2

	minGrowth = 10 * time.Millisecond
	settleFor = 100 * time.Millisecond // a longer path shows in steps: one way first, then both
	minStall  = 400 * time.Millisecond // no queue grows so much from one acknowledgement to the next

	// ownDrain is the drainShare from which a queue counts as ours alone.
	ownDrain = 0.88
)

// bottleneckEstimator is what the bursts and pauses of a live stream show about the slowest link. While packets
// wait there, each of ours lengthens the round trip by the time that the link takes for it, and in a pause the
// queue drains as fast as others leave room. So from one acknowledgement to the next
//
//	longer = bytes/capacity - drainShare*pause
//
// which is fitted by least squares. Jitter does not follow the pauses, and cancels out.
type bottleneckEstimator struct {
	capacity   float64       // bytes per second
	drainShare float64       // 1 if nobody else sends; our share of a link that is full
	fitAt      time.Duration // when these were last updated

	// While round trips are bloated: the shortest of them, and when one was last near that. Those of a longer path
	// return there after each burst, those of a growing queue do not.
	lowest, lowAt time.Duration
	bloatedAt     time.Duration // when they last became so

	mean           delivery
	previous, last ack
	sums
}

// ack is the newest packet of an acknowledgement.
type ack struct {
	at, sentAt time.Duration
	rtt, queue time.Duration // queue is the part of rtt above the shortest
	delivered  int           // total bytes
	lost       int
	bloated    bool
	free       bool // the application chose when it was sent. Otherwise pauses are an echo of the queue
}

// since returns the time between the arrivals of the two packets. Unlike at, this leaves out delays of the acknowledgements.
func (a ack) since(earlier ack) time.Duration { return a.sentAt + a.rtt - earlier.sentAt - earlier.rtt }

// sums are those of the fit: b = bytes, p = pause, l = longer.
type sums struct {
	samples, bb, bp, pp, bl, pl float64
	served                      delivery // of all acknowledgements since the fit began
}

// delivery is what has arrived lately, and in what time.
type delivery struct{ bytes, seconds float64 }

// with returns d with bytes more that took this long. What is older than memory counts less and less.
func (d delivery) with(bytes float64, took, memory time.Duration) delivery {
	keep := fade(took, memory)
	return delivery{keep*d.bytes + bytes, keep*d.seconds + took.Seconds()}
}

func (d delivery) rate() float64 { return d.bytes / max(d.seconds, 1e-3) }

// fade returns the weight that a sum keeps over a time.
func fade(over, memory time.Duration) float64 { return memory.Seconds() / (memory + over).Seconds() }

// observe is called for each packet. Those of one acknowledgement have the same time.
func (b *bottleneckEstimator) observe(a ack) {
	if a.at != b.last.at {
		b.add(b.previous, b.last)
		b.previous = b.last
	}
	b.last = a
}

func (b *bottleneckEstimator) add(from, to ack) {
	bytes, took := float64(to.delivered-from.delivered), to.at-from.at
	b.mean = b.mean.with(bytes, took, meanFor)
	if to.at-b.bloatedAt < settleFor {
		b.awaitGrowth(to)
	}
	if b.lowest = min(b.lowest, to.rtt); !to.bloated || to.rtt < b.lowest+minGrowth {
		b.lowAt = to.at
	}
	if to.bloated && (!from.bloated || to.rtt-from.rtt > minStall) { // the link may have become slower, or has stalled
		b.sums, b.bloatedAt = sums{}, to.at
		b.awaitGrowth(to)
		return
	}
	keep := fade(took, fitFor)
	b.sums = sums{
		keep * b.samples, keep * b.bb, keep * b.bp, keep * b.pp, keep * b.bl, keep * b.pl,
		b.served.with(bytes, took, fitFor),
	}
	if !to.free || from.queue <= max(2*time.Millisecond, to.sentAt-from.sentAt) { // the queue may have run empty
		return
	}
	pause, longer := (to.sentAt - from.sentAt).Seconds(), (to.rtt - from.rtt).Seconds()
	b.samples++
	b.bb, b.bp, b.pp = b.bb+bytes*bytes, b.bp+bytes*pause, b.pp+pause*pause
	b.bl, b.pl = b.bl+bytes*longer, b.pl+pause*longer
	det := b.bb*b.pp - b.bp*b.bp
	if det <= minSpread*b.bb*b.pp || b.samples <= minSamples || b.served.seconds <= minFitFor.Seconds() {
		return
	}
	perByte := max((b.bl*b.pp-b.pl*b.bp)/det, 1e-12)
	b.capacity, b.drainShare, b.fitAt = 1/perByte, (b.bl*b.bp-b.pl*b.bb)/det, to.at
}

// awaitGrowth makes queueGrowing false until the queue is longer than at a.
func (b *bottleneckEstimator) awaitGrowth(a ack) { b.lowest, b.lowAt = a.rtt, a.at }

// load returns our mean rate as a share of the capacity; zero if that is unknown.
func (b *bottleneckEstimator) load() float64 {
	if b.capacity == 0 {
		return 0
	}
	return b.mean.rate() / b.capacity
}

// ownQueue reports whether only our own bursts wait at the bottleneck.
func (b *bottleneckEstimator) ownQueue() bool { return b.drainShare >= ownDrain }

// queueGrowing reports whether a long queue has grown and stayed for a while, and most of it is ours.
func (b *bottleneckEstimator) queueGrowing() bool {
	return b.capacity > 0 && b.fitAt >= b.lowAt+2*standFor && min(b.drainShare, b.served.rate()/b.capacity) >= overHalf
}
