//go:build !linux

package udp

import "net"

// Direct returns pc as it is on this system.
func Direct(pc net.PacketConn) net.PacketConn { return pc }
