//go:build !linux

package gro

import "net"

// Listen opens a socket on any port.
func Listen(network string) (net.PacketConn, error) { return net.ListenPacket(network, ":0") }

// Packets returns a function that waits for the next packet of a socket. The packet is valid until the next call.
func Packets(conn *net.UDPConn) (next func() ([]byte, error)) { return plainPackets(conn) }
