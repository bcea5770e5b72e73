package transport

import "github.com/quic-go/quic-go"

// allowBacklog has a connection of our copy of quic-go keep the packets that arrive while the process is busy. Call it after the
// handshake, so that only peers with a proven address take of the memory that all share.
func allowBacklog(c *quic.Conn) {
	if c, ok := any(c).(interface{ AllowBacklog() }); ok {
		c.AllowBacklog()
	}
}
