//go:build !linux || race

package rawtcp

import (
	"io"
	"net"
)

func open(c *net.TCPConn) io.ReadWriter { return c }
