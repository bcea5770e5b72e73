package unsent

import (
	"cmp"
	"context"
	"net"
	"sync"
)

// Listen opens a TCP listener whose connections can be limited, and can [Limiter.Gather] writes. Go's default, Multipath
// TCP, queues above the TCP socket.
func Listen(addr string) (net.Listener, error) {
	var lc net.ListenConfig
	lc.SetMultipathTCP(false)
	ln, err := lc.Listen(context.Background(), "tcp", addr)
	if err != nil {
		return nil, err
	}
	return Gathering(ln.(*net.TCPListener)), nil
}

// Gathering returns a listener whose connections can [Limiter.Gather] writes.
func Gathering(ln *net.TCPListener) net.Listener { return listener{ln} }

type listener struct{ *net.TCPListener }

func (l listener) Accept() (net.Conn, error) {
	c, err := l.AcceptTCP()
	if err != nil {
		return nil, err
	}
	return &conn{TCPConn: c}, nil
}

// conn is a socket that can gather writes.
type conn struct {
	*net.TCPConn

	mu       sync.Mutex // held during a write
	gathered *[]byte    // nil = writes go to the socket
}

// Unwrap returns the plain socket of a connection from [Listen], for a user that gathers no writes, and otherwise c.
func Unwrap(c net.Conn) net.Conn {
	if ours, ok := c.(*conn); ok {
		return ours.TCPConn
	}
	return c
}

var gatherBuffers = sync.Pool{New: func() any { return new([]byte) }}

func (c *conn) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gathered == nil {
		return c.TCPConn.Write(p)
	}
	*c.gathered = append(*c.gathered, p...)
	return len(p), nil
}

// Gather passes all that write writes to the kernel in one call, if the socket came from [Listen]. WebSocket and TLS
// would make one or two calls for every 16 KiB.
func (l *Limiter) Gather(write func() error) error {
	c := l.conn
	if c == nil {
		return write()
	}
	buf := gatherBuffers.Get().(*[]byte)
	defer gatherBuffers.Put(buf)
	c.mu.Lock()
	*buf, c.gathered = (*buf)[:0], buf
	c.mu.Unlock()

	failed := write()

	c.mu.Lock()
	defer c.mu.Unlock()
	c.gathered = nil
	if rest := (*buf)[l.tryWrite(*buf):]; len(rest) > 0 {
		_, err := c.TCPConn.Write(rest)
		return cmp.Or(failed, err)
	}
	return failed
}
