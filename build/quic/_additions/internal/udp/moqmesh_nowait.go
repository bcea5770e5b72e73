package udp

import (
	"errors"
	"net"

	"github.com/quic-go/quic-go/internal/protocol"
)

// tryWriter is a socket that can send without waiting for room. It reports whether it has sent b.
type tryWriter interface {
	TryWriteMsgUDP(b, oob []byte, addr *net.UDPAddr) bool
}

// WriteFunc is Conn.WritePacket.
type WriteFunc func(b []byte, addr net.Addr, oob []byte, gsoSize uint16, ecn protocol.ECN) (int, error)

var errNotSent = errors.New("not sent")

// WriteNoWait returns a function that fails where c.WritePacket would wait, or nil if the socket cannot do that.
func WriteNoWait(c Conn) WriteFunc {
	if w, ok := c.(interface{ writeNoWait() WriteFunc }); ok {
		return w.writeNoWait()
	}
	return c.WritePacket // package simnet, which has no send buffer
}

func (c *basicConn) writeNoWait() WriteFunc {
	socket, ok := c.PacketConn.(tryWriter)
	if !ok {
		return nil
	}
	return func(b []byte, addr net.Addr, _ []byte, _ uint16, _ protocol.ECN) (int, error) {
		if to, ok := addr.(*net.UDPAddr); ok && socket.TryWriteMsgUDP(b, nil, to) {
			return len(b), nil
		}
		return 0, errNotSent
	}
}
