package transport

import "github.com/quic-go/quic-go"

func (c *quicConn) ReceiveWindow() uint64 { return receiveWindow(c.c) }
func (w *wtConn) ReceiveWindow() uint64   { return receiveWindow(w.c) }

// receiveWindow returns the most bytes that the peer can send in one round trip. It is 0 with unmodified quic-go, which
// cannot tell.
func receiveWindow(c *quic.Conn) uint64 {
	if w, ok := any(c).(interface{ ReceiveWindow() uint64 }); ok {
		return w.ReceiveWindow()
	}
	return 0
}
