//go:build !linux

package gauge

import "net"

func readTCPInfo(*net.TCPConn) (info tcpInfo, ok bool) { return info, false }
