package transport

import (
	"math/bits"

	"github.com/quic-go/quic-go"
)

// gapCounter is a connection of our copy of quic-go.
type gapCounter interface{ PacketsMissed() uint64 }

// missed returns how many packets of the peer were lost, of which received have arrived; ok is false with quic-go as it
// is. Senders skip a number now and then to test acknowledgements (RFC 9000, section 21.4), at intervals that double, so
// one gap for each doubling is not counted.
func missed(c *quic.Conn, received uint64) (n uint64, ok bool) {
	counter, ok := any(c).(gapCounter)
	if !ok {
		return 0, false
	}
	gaps := counter.PacketsMissed()
	return gaps - min(gaps, uint64(bits.Len64(received/32))), true
}
