//go:build !linux

package gro

import "net"

// Packets returns a function that waits for the next packet of a socket. The packet is valid until the next call.
func Packets(conn *net.UDPConn) (next func() ([]byte, error)) { return plainPackets(conn) }
