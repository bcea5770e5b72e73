// Package gro reads UDP sockets with Linux's generic receive offload, so that a relay which is measured on loopback
// is not charged for splitting its batches into packets. On other systems it reads plain sockets.
package gro

import "net"

// plainPackets is [Packets] without the offload.
func plainPackets(conn *net.UDPConn) (next func() ([]byte, error)) {
	buf := make([]byte, 64<<10)
	return func() ([]byte, error) {
		n, err := conn.Read(buf)
		return buf[:n], err
	}
}
