//go:build !linux

package udp

import (
	"errors"
	"net"
)

// Direct returns pc as it is on this system.
func Direct(pc net.PacketConn) net.PacketConn { return pc }

// Group fails on this system.
func Group(net.PacketConn, int) ([]net.PacketConn, error) {
	return nil, errors.New("only Linux steers packets among sockets")
}
