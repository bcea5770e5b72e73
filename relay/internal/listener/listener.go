// Package listener accepts TCP and Unix connections for a relay. A [Listener] survives failures to
// accept; a [Server] serves HTTP on one.
package listener

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/hostcheck"
)

// Waits between attempts while accepting fails.
const (
	firstWait = 100 * time.Millisecond
	lastWait  = 5 * time.Second
)

// Failures are the classes of failures to accept: the connection is gone already,
// descriptors or memory have run out, or something else.
var Failures = [...]string{"connection", "exhausted", "unknown"}

// Listener counts failures to accept, waits and tries again, so that a moment without
// descriptors does not end the relay.
type Listener struct {
	net.Listener
	Name string
	// Refuse, if not nil, is asked about each connection; if it returns true the connection is closed.
	// Set it before the first Accept.
	Refuse func(client net.Addr) bool

	log *slog.Logger
	// files is how many descriptors clients may use. A connection beyond them counts as a failure, so
	// that some are left for operators, the agent and the relay's own files. 0 = no bound.
	files uint64

	failures [len(Failures)]atomic.Uint64
	stalled  atomic.Pointer[time.Time] // since when; nil = accepting works

	once   sync.Once
	closed chan struct{}
}

// New wraps an open listener. One that is forClients leaves the last descriptors of the process to others.
func New(ln net.Listener, name string, forClients bool, log *slog.Logger) *Listener {
	l := &Listener{Listener: ln, Name: name, log: log, closed: make(chan struct{})}
	if forClients {
		host, _ := hostcheck.Read() // what cannot be read is 0
		l.files = host.FilesForClients()
	}
	return l
}

// Accept returns the next connection; it fails only when the listener is closed.
func (l *Listener) Accept() (net.Conn, error) {
	for failures := 0; ; {
		c, err := l.Listener.Accept()
		if err == nil && l.files > 0 && descriptor(c) >= l.files {
			c.Close()
			err = errScarce
		}
		if err == nil {
			if l.stalled.Swap(nil) != nil {
				l.log.Info("listener is accepting again", "listener", l.Name)
			}
			if l.Refuse != nil && l.Refuse(c.RemoteAddr()) {
				c.Close()
				continue
			}
			return c, nil
		}
		if errors.Is(err, net.ErrClosed) {
			return nil, err
		}
		l.failed(err, time.Now())
		failures++
		select {
		case <-time.After(backoff.Jitter(backoff.After(failures, firstWait, lastWait))):
		case <-l.closed:
			return nil, net.ErrClosed
		}
	}
}

// errScarce is the failure of a connection that would take one of the last descriptors.
var errScarce = fmt.Errorf("the last ones are kept for the relay: %w", syscall.EMFILE)

// descriptor returns the number of a connection's descriptor. The system gives out the lowest free
// number, so it tells how many are in use. 0 = unknown.
func descriptor(c net.Conn) (n uint64) {
	if s, ok := c.(syscall.Conn); ok {
		if raw, err := s.SyscallConn(); err == nil {
			raw.Control(func(fd uintptr) { n = uint64(fd) })
		}
	}
	return n
}

func (l *Listener) failed(err error, now time.Time) {
	l.failures[classOf(err)].Add(1)
	if l.stalled.CompareAndSwap(nil, &now) {
		l.log.Warn("accept", "listener", l.Name, "err", err)
	}
}

func classOf(err error) int {
	for _, exhausted := range []error{syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.ENOMEM} {
		if errors.Is(err, exhausted) {
			return 1
		}
	}
	for _, gone := range []error{syscall.ECONNABORTED, syscall.ECONNRESET, syscall.EPROTO} {
		if errors.Is(err, gone) {
			return 0
		}
	}
	return 2
}

// Failed returns the number of failures by class, in the order of Failures.
func (l *Listener) Failed() (counts [len(Failures)]uint64) {
	for class := range counts {
		counts[class] = l.failures[class].Load()
	}
	return counts
}

// Stalled returns how long accepting has been failing.
func (l *Listener) Stalled(now time.Time) time.Duration {
	since := l.stalled.Load()
	if since == nil {
		return 0
	}
	return now.Sub(*since)
}

// Close closes the listener and ends a waiting Accept.
func (l *Listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Listener.Close()
}
