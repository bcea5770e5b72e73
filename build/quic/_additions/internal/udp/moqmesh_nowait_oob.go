//go:build darwin || linux || freebsd

package udp

import "net"

// writeNoWait has WritePacket make the control messages, for a socket whose WriteMsgUDP does not wait.
func (c *oobConn) writeNoWait() WriteFunc {
	socket, ok := c.OOBCapablePacketConn.(tryWriter)
	if !ok {
		return nil
	}
	return (&oobConn{OOBCapablePacketConn: noWaitConn{c.OOBCapablePacketConn, socket}, cap: c.cap}).WritePacket
}

type noWaitConn struct {
	OOBCapablePacketConn
	tryWriter
}

func (c noWaitConn) WriteMsgUDP(b, oob []byte, addr *net.UDPAddr) (n, oobn int, err error) {
	if !c.TryWriteMsgUDP(b, oob, addr) {
		return 0, 0, errNotSent
	}
	return len(b), len(oob), nil
}
