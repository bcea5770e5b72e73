// Package unsent keeps the send queue of a TCP socket short. What the kernel has taken can be neither overtaken nor given up,
// and by default it takes megabytes: many seconds of a slow path. Bytes in flight are not limited, so long paths stay full.
//
// It works on Linux. Elsewhere, and on other sockets, a [Limiter] limits nothing.
package unsent

import (
	"math"
	"net"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	// queueTime is for how long the queue can feed the path, which is the time that the writer has to refill it.
	queueTime = 25 * time.Millisecond
	// minLimit and maxLimit bound the queue, in bytes. They are powers of two.
	minLimit, maxLimit = 4 << 10, 256 << 10
	// maxUnchecked is how many bytes are written without a check, and so get stuck if a fast path suddenly narrows.
	maxUnchecked = 16 << 10
	// congestedFor is how long a socket counts as congested after its writer had to wait.
	congestedFor = 250 * time.Millisecond
)

// Limiter holds the writer of a socket back. Only that writer may use it, except for Congested.
type Limiter struct {
	socket    syscall.RawConn // nil = no limit
	conn      *conn           // nil = writes are not gathered
	proxied   proxied         // takes the place of socket; nil = it does not
	limit     int             // set on the socket; 0 = none yet
	unchecked int             // bytes written since the last check
	waited    time.Time
	congested atomic.Bool
}

// NewLimiter returns a limiter for the socket below c, which it finds through NetConn methods like that of TLS.
func NewLimiter(c net.Conn) *Limiter {
	l := new(Limiter)
	for {
		switch layer := c.(type) {
		case *conn:
			l.conn, c = layer, layer.TCPConn
		case proxied:
			l.proxied = layer
			return l
		case interface{ NetConn() net.Conn }:
			c = layer.NetConn()
		case *net.TCPConn:
			l.socket, _ = layer.SyscallConn() // nil if it is not open, which the first write reports
			return l
		default:
			return l
		}
	}
}

// Chunk returns how many bytes the next write should have at most.
func (l *Limiter) Chunk() int {
	if l.proxied != nil {
		return max(l.proxied.Room(), minLimit/2) - framing
	}
	if l.socket == nil {
		return math.MaxInt
	}
	return max(l.limit, minLimit) / 2
}

// Congested reports whether the writer is waiting, or had to a moment before its last check.
func (l *Limiter) Congested() bool { return l.congested.Load() }

// Wrote follows each write of n bytes, and waits until the queue is short. Like a write, it fails if the socket is closed
// or its deadline passes.
func (l *Limiter) Wrote(n int) error {
	if l.proxied != nil {
		return l.awaitProxy()
	}
	if l.socket == nil {
		return nil
	}
	if l.unchecked += n; l.unchecked < min(l.Chunk()/2, maxUnchecked) {
		return nil
	}
	l.unchecked = 0
	waited := false
	err := l.socket.Write(func(fd uintptr) bool {
		if l.hasRoom(fd) {
			return true
		}
		waited = true
		l.congested.Store(true)
		return false
	})
	l.checked(waited)
	return err
}

// checked notes whether the writer had to wait at a check.
func (l *Limiter) checked(waited bool) {
	if waited {
		l.waited = time.Now()
	} else if l.Congested() && time.Since(l.waited) > congestedFor {
		l.congested.Store(false)
	}
}

// limitFor returns the limit for a path, rounded down to a power of two so that it seldom changes. The peer's receive window
// shows a slow reader, such as a proxy on this machine with a slow path behind it.
func limitFor(congestionWindow, receiveWindow int64, rtt time.Duration) int {
	wanted := min(congestionWindow*int64(queueTime)/int64(max(rtt, time.Microsecond)), receiveWindow, maxLimit)
	limit := minLimit
	for int64(2*limit) <= wanted {
		limit *= 2
	}
	return limit
}
