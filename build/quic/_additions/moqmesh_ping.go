package quic

// Ping sends a PING frame, which the peer has to acknowledge. At most one waits to be sent.
func (c *Conn) Ping() {
	c.framer.QueuePing()
	c.scheduleSending()
}

// Acked returns a number that grows whenever the peer acknowledges a newer packet.
func (c *Conn) Acked() uint64 {
	if h, ok := c.sentPacketHandler.(interface{ Acked() uint64 }); ok {
		return h.Acked()
	}
	return 0
}
