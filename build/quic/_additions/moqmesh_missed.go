package quic

import (
	"sync/atomic"

	"github.com/quic-go/quic-go/internal/protocol"
)

// arrivals counts the gaps in the numbers of received 1-RTT packets.
type arrivals struct {
	first, next protocol.PacketNumber // next is 0 before the first packet
	missed      atomic.Uint64
}

// add takes a packet that is no duplicate.
func (a *arrivals) add(pn protocol.PacketNumber) {
	switch {
	case a.next == 0:
		a.first = pn
	case pn > a.next:
		a.missed.Add(uint64(pn - a.next))
	case pn < a.next && pn > a.first && a.missed.Load() > 0:
		a.missed.Add(^uint64(0))
	}
	a.next = max(a.next, pn+1)
}

// PacketsMissed returns how many of the peer's packet numbers have not arrived, although a later one has. Any goroutine
// may ask.
func (c *Conn) PacketsMissed() uint64 { return c.arrivals.missed.Load() }
