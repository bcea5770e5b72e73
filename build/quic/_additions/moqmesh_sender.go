package quic

import (
	"net"
	"sync/atomic"

	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/udp"
)

// inlineSender passes packets to the kernel on the connection's own goroutine, if that takes no waiting. What the
// socket does not take at once, because it is full or reports an error, goes to an ordinary send queue. That queue and
// its goroutine exist only from then on.
type inlineSender struct {
	conn   *sconn
	write  udp.WriteFunc
	fail   func(error)
	queue  sender       // nil until it is needed
	queued atomic.Int32 // packets that the queue has not written yet; later ones must not overtake them
}

// sendInline replaces the send queue of c before it runs, if the socket allows it.
func (c *Conn) sendInline() {
	if conn, ok := c.conn.(*sconn); ok {
		if write := udp.WriteNoWait(conn.Conn); write != nil {
			c.sendQueue = &inlineSender{conn: conn, write: write, fail: c.destroyImpl}
		}
	}
}

func (s *inlineSender) Send(p *udp.PacketBuffer, gsoSize uint16, ecn protocol.ECN) {
	if s.queued.Load() == 0 {
		to := s.conn.remoteAddrInfo.Load()
		if _, err := s.write(p.Data, to.addr, to.oob, gsoSize, ecn); err == nil {
			p.Release()
			return
		}
	}
	if s.queue == nil {
		s.queue = newSendQueue(queuedConn{s.conn, &s.queued})
		go func() {
			if err := s.queue.Run(); err != nil {
				s.fail(err)
			}
		}()
	}
	s.queued.Add(1)
	s.queue.Send(p, gsoSize, ecn)
}

// SendProbe answers or validates a new path. A probe that the socket does not take is lost, like one on the way.
func (s *inlineSender) SendProbe(p *udp.PacketBuffer, addr net.Addr, info udp.PacketInfo) {
	if to, ok := addr.(*net.UDPAddr); ok && to.Zone == "" {
		_, _ = s.write(p.Data, addr, info.OOB(), 0, protocol.ECNUnsupported)
		return
	}
	_ = s.conn.WriteTo(p.Data, addr, info) // only package net resolves zones
}

func (s *inlineSender) Run() error       { return nil }
func (s *inlineSender) WouldBlock() bool { return s.queue != nil && s.queue.WouldBlock() }

// Available is called only after WouldBlock has reported true.
func (s *inlineSender) Available() <-chan struct{} { return s.queue.Available() }

func (s *inlineSender) Close() {
	if s.queue != nil {
		s.queue.Close()
	}
}

// queuedConn counts down the packets that a send queue writes.
type queuedConn struct {
	sendConn
	queued *atomic.Int32
}

func (c queuedConn) Write(b []byte, gsoSize uint16, ecn protocol.ECN) error {
	defer c.queued.Add(-1)
	return c.sendConn.Write(b, gsoSize, ecn)
}
