package gauge

import (
	"io"
	"net"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/rawtcp"
)

const (
	// probeInterval is the silence after which the kernel sends a keep-alive probe, and the least that it takes (tcp(7)).
	probeInterval = time.Second
	// maxProbes is how many may go unanswered before the kernel ends the connection. The ingest's own timeouts come first.
	maxProbes = 60
	// caughtUpAfter is how long a read has to wait to show that nothing was on its way.
	caughtUpAfter = time.Millisecond
	// longestStep is the most that one read adds to a backlog, since a sender can be stopped in the middle of a message.
	longestStep = evidence.JitterBuffer / 3
)

// TCP is the connection of an encoder, and its [Link]. It has three signs that the network holds the media up:
//
//   - The sender's host does not answer keep-alive probes. It does answer them while the encoder is merely stopped or slow. The
//     probes carry no data, so unlike the pings of RTMP they ask nothing of the encoder.
//   - The data keeps ending in the middle of a message. Encoders write whole messages, so the rest is in a queue on the way. That
//     also shows through a proxy.
//   - Segments arrive out of order, or their round trip grows.
type TCP struct {
	net.Conn
	reader io.Reader

	// Read uses these.
	framing Framing
	backlog time.Duration // spent waiting for the rest of a message, since the last wait between two

	behind atomic.Bool  // the current read is part of a long backlog
	readAt atomic.Int64 // when the last read returned, in Unix nanoseconds

	// Reception uses these.
	probing bool
	kernel  tcpGauge
}

// NewTCP wraps a connection before its first read.
func NewTCP(conn net.Conn) *TCP { return &TCP{Conn: conn, reader: rawtcp.For(conn)} }

// SetFraming tells where messages end. Call it in the goroutine that reads, or before the first read.
func (c *TCP) SetFraming(f Framing) { c.framing = f }

func (c *TCP) Read(p []byte) (int, error) {
	if c.framing == nil {
		return c.reader.Read(p)
	}
	between := c.framing.Between()
	c.behind.Store(!between && c.backlog >= evidence.JitterBuffer)
	began := time.Now()
	n, err := c.reader.Read(p)
	now := time.Now()
	c.readAt.Store(now.UnixNano())
	switch waited := now.Sub(began); {
	case !between:
		c.backlog += min(waited, longestStep)
	case waited >= caughtUpAfter:
		c.backlog = 0
	}
	c.framing.Pass(p[:n])
	return n, err
}

// Reception implements [Link].
func (c *TCP) Reception(now time.Time) (r Reception) {
	r.HoldsUp = c.behind.Load() && now.Sub(time.Unix(0, c.readAt.Load())) < probeInterval
	if info, ok := c.info(); ok {
		seen := c.kernel.next(now, info)
		seen.HoldsUp = seen.HoldsUp || r.HoldsUp
		return seen
	}
	return r
}

// info reads the state of the connection, and on the first call starts the probes. ok is false if either is impossible.
func (c *TCP) info() (info tcpInfo, ok bool) {
	conn, ok := c.Conn.(*net.TCPConn)
	if !ok {
		return info, false
	}
	if info, ok = readTCPInfo(conn); ok && !c.probing {
		probes := net.KeepAliveConfig{Enable: true, Idle: probeInterval, Interval: probeInterval, Count: maxProbes}
		c.probing = conn.SetKeepAliveConfig(probes) == nil
		c.kernel.before = info
	}
	return info, ok && c.probing
}
