package qmux

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/moq/session/core"
	wire "github.com/moqmesh/moqmesh/moq/wire/qmux"
)

// Conn is one qmux connection, a [core.Conn]. Its methods may be called
// from any goroutine.
type Conn struct {
	pipe  Pipe
	cfg   Config
	ctx   context.Context
	end   context.CancelCauseFunc
	ready chan struct{} // closed once the peer's parameters are in

	throttle throttled // pipe, or nil

	work  chan struct{} // the writer has something to do
	rearm chan struct{} // the deadlines of keepTime have changed

	datagrams chan []byte

	bytesSent, bytesReceived, datagramsDropped atomic.Uint64

	heard atomic.Uint64 // messages and other signs of life from the peer

	mu sync.Mutex // guards all below, and the streams

	ended bool
	last  *wire.Close // to be sent before the end

	peer    *wire.Parameters // nil until received
	agreed  string           // of Config.Protocols
	live    liveness
	pongDue bool // the ping pongSeq has to be answered
	pongSeq uint64
	pingDue bool

	sends map[uint64]*sendStream
	recvs map[uint64]*recvStream

	opened    [2]uint64 // streams we opened
	openLimit [2]uint64 // streams we may open
	openWait  gate.Gate // opens when trying again may succeed

	peerOpened [2]uint64 // streams the peer opened
	peerLimit  [2]uint64 // streams the peer may open
	freed      [2]uint64 // slots to be granted again
	slots      [2]uint64 // streams the peer may have open
	mostSends  int       // see maxSends

	acceptBidi acceptQueue[stream]
	acceptUni  acceptQueue[recvStream]

	credit   sendCredit // of the whole connection
	window   recvWindow
	queued   int    // bytes queued on all streams
	dropped  uint64 // bytes that were queued when their stream was reset
	schedule schedule
	writable sync.Cond // credit, queue space, or the end of a stream or the connection

	announced bool // our parameters are sent
	stops     []*recvStream
	resets    []*sendStream
	grants    []*recvStream
	outbox    [][]byte // datagrams
}

var _ core.Conn = (*Conn)(nil)

// New returns a connection over pipe, which it then owns. Run transfers the data.
func New(pipe Pipe, cfg Config) *Conn {
	cfg = cfg.withDefaults()
	c := &Conn{
		pipe:      pipe,
		cfg:       cfg,
		ready:     make(chan struct{}),
		work:      make(chan struct{}, 1),
		rearm:     make(chan struct{}, 1),
		datagrams: make(chan []byte, maxDatagrams),
		sends:     make(map[uint64]*sendStream),
		recvs:     make(map[uint64]*recvStream),
		peerLimit: [2]uint64{uint64(cfg.MaxStreams), uint64(cfg.MaxUniStreams)},
		window:    recvWindow{limit: uint64(cfg.ConnWindow)},
	}
	c.slots, c.mostSends = c.peerLimit, maxSends
	c.throttle, _ = pipe.(throttled)
	c.writable.L = &c.mu
	c.ctx, c.end = context.WithCancelCause(context.Background())
	if cfg.Version == wire.Legacy {
		c.announced = true
		c.mu.Lock()
		c.setPeerLocked(unlimited)
		c.mu.Unlock()
	}
	return c
}

// unlimited stands for the parameters that the legacy framing does not have.
var unlimited = wire.Parameters{
	MaxData:                 maxCredit,
	MaxStreamDataBidiLocal:  maxCredit,
	MaxStreamDataBidiRemote: maxCredit,
	MaxStreamDataUni:        maxCredit,
	MaxStreamsBidi:          maxStreamIndex,
	MaxStreamsUni:           maxStreamIndex,
}

const maxCredit = 1<<62 - 1

// flushTime is how long Run tries to send the last frame.
const flushTime = time.Second

// runner is a pipe that has work of its own, such as keep-alives.
type runner interface {
	// Run works until ctx ends.
	Run(ctx context.Context)
}

// Run transfers data until the connection ends, and returns the cause of Context. It closes the
// connection with CodeNoError when ctx ends. It must be called exactly once, even after Close,
// whose frame it sends before it releases the pipe.
func (c *Conn) Run(ctx context.Context) error {
	c.start()
	var wg sync.WaitGroup
	flushed := make(chan struct{})
	wg.Go(c.readLoop)
	wg.Go(c.keepTime)
	wg.Go(func() {
		defer close(flushed)
		c.writeLoop()
	})
	if r, ok := c.pipe.(runner); ok {
		wg.Go(func() { r.Run(c.ctx) })
	}
	select {
	case <-ctx.Done():
		c.Close(core.CodeNoError, "")
	case <-c.ctx.Done():
	}
	wait(flushed, flushTime)
	cause := context.Cause(c.ctx)
	_ = c.pipe.Close(cause) // the connection is over either way; cause says why
	wg.Wait()
	return cause
}

func wait(done <-chan struct{}, limit time.Duration) {
	t := time.NewTimer(limit)
	defer t.Stop()
	select {
	case <-done:
	case <-t.C:
	}
}

func (c *Conn) start() {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	c.live.restarted, c.live.pinged = now, now
	if c.peer == nil {
		c.live.handshake = now.Add(c.cfg.HandshakeTimeout)
	}
	if c.cfg.Version.Records() {
		c.live.idle = c.cfg.IdleTimeout
	}
}

// Ready waits until the peer allows streams and data; on a QUIC connection the handshake does that.
// Before that OpenStream blocks and OpenUniStream returns ErrNoCredit.
func (c *Conn) Ready(ctx context.Context) error {
	select {
	case <-c.ready:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-c.ctx.Done():
		return context.Cause(c.ctx)
	}
}

// Protocol is the ALPN negotiated in band. It is empty without Config.Protocols, and before Ready
// has returned nil.
func (c *Conn) Protocol() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.agreed
}

// Close implements [core.Conn]. Queued data is discarded.
func (c *Conn) Close(code core.SessionCode, reason string) {
	c.finish(&core.CloseError{Code: code, Reason: reason},
		&wire.Close{Application: true, Code: uint64(code), Reason: reason})
}

// finish ends the connection, if it has not ended, and sends a last frame.
func (c *Conn) finish(cause error, last *wire.Close) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.finishLocked(cause, last)
}

func (c *Conn) finishLocked(cause error, last *wire.Close) {
	if c.ended {
		return
	}
	c.ended, c.last = true, last
	c.end(connEnd(cause))
	c.writable.Broadcast()
	for _, s := range c.recvs {
		s.readable.Broadcast()
	}
	c.wakeWriterLocked()
}

// connEnd translates the reason why a connection ended.
func connEnd(cause error) error {
	if closed, ok := errors.AsType[*core.CloseError](cause); ok {
		return closed
	}
	return &core.LostError{Idle: errors.Is(cause, ErrIdle), Err: cause}
}

// violateLocked ends the connection because of a violation by the peer.
func (c *Conn) violateLocked(err *ViolationError) {
	c.finishLocked(err, &wire.Close{Code: codeViolation, Reason: err.Detail})
}

// Context implements [core.Conn].
func (c *Conn) Context() context.Context { return c.ctx }

// LocalAddr implements [core.Conn].
func (c *Conn) LocalAddr() net.Addr { return c.cfg.LocalAddr }

// RemoteAddr implements [core.Conn].
func (c *Conn) RemoteAddr() net.Addr { return c.cfg.RemoteAddr }

// Stats implements [core.Conn]. Bytes are those of messages. The round-trip time is known from
// qmux-01 on, and includes the time that a ping waits in the socket.
func (c *Conn) Stats() core.Stats {
	c.mu.Lock()
	defer c.mu.Unlock()
	return core.Stats{
		RTT:             c.live.rtt,
		MinRTT:          c.live.minRTT,
		BytesSent:       c.bytesSent.Load(),
		BytesQueued:     uint64(c.queued),
		BytesDropped:    c.dropped,
		BytesReceived:   c.bytesReceived.Load(),
		PacketsReceived: c.heard.Load(),
	}
}

// Heard records a sign of life other than a message, such as a pong of the pipe.
func (c *Conn) Heard() { c.heard.Add(1) }

// keepTime sends pings, and ends the connection when the peer is gone.
func (c *Conn) keepTime() {
	timer := time.NewTimer(time.Hour)
	timer.Stop()
	defer timer.Stop()
	for {
		if at := c.checkLiveness(time.Now()); !at.IsZero() {
			timer.Reset(time.Until(at))
		}
		select {
		case <-c.ctx.Done():
			return
		case <-c.rearm:
		case <-timer.C:
		}
	}
}

// checkLiveness returns when to check again; zero = not before c.tend says so.
func (c *Conn) checkLiveness(now time.Time) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.live.check(now); err != nil {
		c.finishLocked(fmt.Errorf("peer %v: %w", c.cfg.RemoteAddr, err), nil)
		return time.Time{}
	}
	if c.live.pingDue(now) && !c.pingDue {
		c.pingDue = true
		c.live.pinged = now
		c.wakeWriterLocked()
	}
	return c.live.next()
}

func (c *Conn) wakeWriterLocked() {
	select {
	case c.work <- struct{}{}:
	default:
	}
}
