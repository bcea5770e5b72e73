// Package rawtcp reads and writes a TCP socket without announcing the system calls to Go's scheduler.
//
// In a process that is idle between frames, each announced call wakes the runtime's monitor thread, which then polls every
// 20 µs (entersyscall and sysmon in runtime/proc.go). The monitor looks for calls that block, and those on Go's sockets never do.
//
// It works on Linux. The race detector needs the announcements to order a write before the peer's read, so it gets them.
package rawtcp

import (
	"io"
	"net"
)

// For returns a reader and writer of c, for one goroutine each. Deadlines and Close of c apply to them. It returns c itself
// unless that is a [net.TCPConn], since a type that embeds one may have a Read or Write of its own.
func For(c net.Conn) io.ReadWriter {
	if tcp, ok := c.(*net.TCPConn); ok {
		return open(tcp)
	}
	return c
}
