package transport

import "github.com/quic-go/quic-go"

// Ping implements [core.Pinger].
func (c *quicConn) Ping() bool { return ping(c.c) }

// Ping implements [core.Pinger].
func (w *wtConn) Ping() bool { return ping(w.c) }

// ping sends a frame that the peer has to acknowledge (RFC 9000 §13.2.1). Only the quic-go that
// build/quic makes can send a PING; otherwise the reset of an empty stream serves.
func ping(c *quic.Conn) bool {
	if p, ok := any(c).(interface{ Ping() }); ok {
		p.Ping()
	} else {
		sendProbe(c)
	}
	return true
}

// acked returns Stats.Acked, which only the quic-go that build/quic makes can tell.
func acked(c *quic.Conn) uint64 {
	if a, ok := any(c).(interface{ Acked() uint64 }); ok {
		return a.Acked()
	}
	return 0
}
