package quic

import (
	"github.com/quic-go/quic-go/internal/fastpath"
	"github.com/quic-go/quic-go/internal/monotime"
	"github.com/quic-go/quic-go/internal/udp"
	"github.com/quic-go/quic-go/internal/wire"
)

// fastReader is the socket of a transport, as its reading goroutine uses it. That goroutine handles the packets of connections
// that are on the fast path itself. It answers each connection once for all packets of a system call.
type fastReader struct {
	udp.Conn
	socket bufferedSocket // nil if each packet takes a system call
	heard  []*Conn        // the connections that have to answer; no more than the packets of one call
}

// bufferedSocket reads several packets with one system call.
type bufferedSocket interface {
	// Buffered reports whether the next packet has been read already.
	Buffered() bool
}

// readFast returns the socket that the transport's reading goroutine has to use.
func (t *Transport) readFast(conn udp.Conn) udp.Conn {
	t.reader.Conn = conn
	t.reader.socket, _ = t.Conn.(bufferedSocket)
	return &t.reader
}

// ReadPacket answers the packets so far before it may block.
func (r *fastReader) ReadPacket() (udp.Packet, error) {
	if len(r.heard) > 0 && (r.socket == nil || !r.socket.Buffered()) {
		r.answer()
	}
	return r.Conn.ReadPacket()
}

func (r *fastReader) answer() {
	for _, c := range r.heard {
		c.fast.listed.Store(false)
		c.stepOrWake(written{})
	}
	clear(r.heard)
	r.heard = r.heard[:0]
}

// receiveFast passes a packet with a short header to its connection, and reports whether it has found the connection.
func (t *Transport) receiveFast(p receivedPacket) (passed bool) {
	id, err := wire.ParseConnectionID(p.data, t.connIDLen)
	if err != nil {
		return false
	}
	handler, found := (*packetHandlerMap)(t).Get(id)
	if !found {
		return false
	}
	c := connOf(handler)
	if c == nil || !c.receiveInTurn(p) {
		handler.handlePacket(p)
	} else if !c.fast.listed.Swap(true) {
		t.reader.heard = append(t.reader.heard, c)
	}
	return true
}

// connOf returns the connection of a handler, or nil if the connection has closed.
func connOf(handler packetHandler) *Conn {
	switch h := handler.(type) {
	case *pathReceiver:
		return h.Conn
	case *wrappedConn:
		return h.Conn
	}
	return nil
}

// receiveInTurn handles a packet on the caller's goroutine, and reports whether it has. The caller then owes an answer.
func (c *Conn) receiveInTurn(p receivedPacket) (handled bool) {
	if !c.fast.on.Load() || !c.tryTurn() {
		return false
	}
	defer c.fast.turn.Unlock()
	tally := c.fast.recovery.Tally()
	switch {
	case c.pathManagerOutgoing.Load() != nil || !addrsEqual(p.remoteAddr, c.conn.RemoteAddr()):
		tally.Count(fastpath.Path)
		return false
	case c.fast.share.Exceeded(p.rcvTime):
		tally.Count(fastpath.Limit)
		return false
	case !c.receivedPackets.Empty(): // the packet must not overtake them
		tally.Count(fastpath.Busy)
		return false
	}
	tally.Count(fastpath.Received)
	if _, err := c.handleOnePacket(p, 0, activePathID); err != nil {
		c.setCloseError(&closeError{err: err})
	}
	c.fast.share.Charge(p.rcvTime, monotime.Now())
	if c.fast.recovery.TakeUnusual() || c.receivedPacketHandler.AckOwed() {
		c.fast.quiet = false
	}
	return true
}
