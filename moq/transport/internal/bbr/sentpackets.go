package bbr

import "time"

// packetState is a packet in flight, with the state of delivery when it was sent.
type packetState struct {
	number      int64
	size        int           // 0: the slot is free
	sentAt      time.Duration // when it was sent
	firstSentAt time.Duration // when the last acknowledged packet had been sent
	deliveredAt time.Duration // when that was acknowledged
	delivered   int           // bytes acknowledged by then
	near        time.Duration // round-trip time of the packets next to it, once a later one has arrived
	limited     bool          // the application had run out of data
	pushed      bool          // see [Sender.pushing]
}

// sentPackets are the packets in flight, in a ring by number. The library may forget packets without
// reporting them; their slots are reused.
type sentPackets struct {
	ring    []packetState // its length is a power of two
	newest  int64         // highest number
	largest int64         // highest acknowledged number
}

const (
	idleRing = 1 << 2  // enough for a connection that sends no media
	minRing  = 1 << 6  // from here on, packets that were overtaken are forgotten to make room
	maxRing  = 1 << 15 // more than QUIC libraries track
)

func newSentPackets() sentPackets {
	return sentPackets{ring: make([]packetState, idleRing), largest: -1}
}

func (f *sentPackets) slot(number int64) *packetState { return &f.ring[number&int64(len(f.ring)-1)] }

func (f *sentPackets) put(p packetState) {
	for old := f.slot(p.number); old.size > 0 && f.keeps(old); old = f.slot(p.number) {
		small := f.ring
		f.ring = make([]packetState, 2*len(small))
		for _, p := range small {
			if p.size > 0 {
				*f.slot(p.number) = p
			}
		}
	}
	*f.slot(p.number), f.newest = p, p.number
}

// keeps reports whether the ring grows rather than forget p.
func (f *sentPackets) keeps(p *packetState) bool {
	return len(f.ring) < minRing || p.number > f.largest && len(f.ring) < maxRing
}

// arrived notes that a packet has arrived, and its round-trip time in those that it has overtaken.
func (f *sentPackets) arrived(number int64, rtt time.Duration) {
	for n := max(f.largest+1, number-int64(len(f.ring))); n < number; n++ {
		if p := f.slot(n); p.number == n {
			p.near = rtt
		}
	}
	f.largest = max(f.largest, number)
}

// take removes a packet; ok is false if it is unknown.
func (f *sentPackets) take(number int64) (p packetState, ok bool) {
	slot := f.slot(number)
	if slot.size == 0 || slot.number != number {
		return p, false
	}
	p, slot.size = *slot, 0
	return p, true
}
