package quic

import "github.com/quic-go/quic-go/internal/protocol"

// ReceiveWindow returns the most bytes that the peer can send in one round trip. That is the largest flow control window,
// or what a peer with this library keeps in flight, if that is less. Any goroutine may ask.
func (c *Conn) ReceiveWindow() uint64 {
	const inFlight = protocol.MaxOutstandingSentPackets * protocol.MinInitialPacketSize
	return min(max(c.config.InitialConnectionReceiveWindow, c.config.MaxConnectionReceiveWindow), inFlight)
}
