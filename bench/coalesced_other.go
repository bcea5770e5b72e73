//go:build !linux

package bench

import "net"

// listenCoalesced opens a socket on any port.
func listenCoalesced(network string) (net.PacketConn, error) { return net.ListenPacket(network, ":0") }

// packetsOf returns what waits for the next packet of a socket. The packet is valid until the next call.
func packetsOf(conn *net.UDPConn) (next func() ([]byte, error), err error) {
	buf := make([]byte, 64<<10)
	return func() ([]byte, error) {
		n, err := conn.Read(buf)
		return buf[:n], err
	}, nil
}
