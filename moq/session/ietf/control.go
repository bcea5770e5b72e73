package ietf

import (
	"bufio"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// allRequests is the number of request ids that we allow from the start. The number of open
// requests is limited elsewhere.
const allRequests = 1<<32 - 1

// control uses one stream for all requests, up to 16. It passes each message on to the request that
// it belongs to.
type control struct {
	s      *Session
	stream core.Stream
	r      *bufio.Reader
	wait   time.Duration // how long the peer can take to accept a message

	writing chan struct{} // full while a message is written, to keep it in one piece
	asking  chan struct{} // full while a request is sent, so that ids are sent in order and within the limit
	next    uint64        // id of our next request; belongs to whoever fills asking

	mu     sync.Mutex // guards what follows
	ours   map[uint64]*controlExchange
	theirs map[uint64]*controlExchange
	credit uint64    // our request ids must stay below this
	more   gate.Gate // opens when the peer raises it
}

// settleControl exchanges the setups up to 16.
func (s *Session) settleControl(ctx context.Context) error {
	open := s.peer.Conn.OpenStream
	if s.peer.Config.Server {
		open = s.peer.Conn.AcceptStream
	}
	stream, err := open(ctx)
	if err != nil {
		return fmt.Errorf("control stream: %w", err)
	}
	stream.SetPriority(peering.ControlUrgency)
	c := &control{
		s: s, stream: stream, r: bufio.NewReaderSize(stream, 4<<10),
		wait:    s.peer.Limits.Request, // a copy, as Run can change the limits while a Goaway is sent
		writing: make(chan struct{}, 1), asking: make(chan struct{}, 1),
		ours: make(map[uint64]*controlExchange), theirs: make(map[uint64]*controlExchange),
	}
	if s.peer.Config.Server {
		c.next = 1
	} else if _, err := stream.Write(s.controlSetup()); err != nil {
		return fmt.Errorf("send setup: %w", err)
	}
	peer, err := s.readSetup(c.r)
	if err != nil {
		return err
	}
	c.credit, s.requests = peer.MaxRequestID, c
	if err := s.settle(peer); err != nil || !s.peer.Config.Server {
		return err
	}
	_, err = stream.Write(s.controlSetup())
	return err
}

// run reads the control stream. It also accepts requests for namespaces, if those have their own streams.
func (c *control) run(ctx context.Context) error {
	if c.s.listsNamespaces() {
		c.s.peer.Work.Run(c.s.acceptRequests)
	}
	for {
		t, body, err := moqt.ReadMessage(c.r, c.s.v, nil)
		if err != nil {
			if core.Ended(err) || ctx.Err() != nil {
				return err
			}
			return peering.Violated("the control stream ended: %w", err)
		}
		m, err := c.s.decodeControl(t, body)
		if err != nil {
			return err
		}
		if err := c.sort(ctx, m); err != nil {
			return err
		}
	}
}

// send writes messages in one piece. If the peer accepts nothing for the time of a request, the
// session ends.
func (c *control) send(ms ...moqt.Message) error {
	select {
	case c.writing <- struct{}{}:
		defer func() { <-c.writing }()
	case <-c.s.peer.Conn.Context().Done():
		return context.Cause(c.s.peer.Conn.Context())
	}
	stuck := time.AfterFunc(c.wait, func() { c.s.peer.Fail(moq.ErrTimeout) })
	defer stuck.Stop()
	_, err := c.stream.Write(c.s.encodeControl(ms...))
	if err != nil && !core.Ended(err) {
		c.s.peer.Fail(peering.Violated("the control stream ended: %w", err))
	}
	return err
}

func (c *control) goaway(ctx context.Context, m moqt.Goaway) error {
	defer context.AfterFunc(ctx, func() { c.s.peer.Conn.Close(core.CodeControlTimeout, "") })()
	return c.send(m)
}

// open implements requests.
func (c *control) open(ctx context.Context, ask func(id uint64) moqt.Message) (exchange, error) {
	if _, ok := ask(0).(moqt.SubscribeNamespace); ok && c.s.listsNamespaces() {
		return c.openStream(ctx, ask)
	}
	var x *controlExchange
	err := c.ask(ctx, func(id uint64) error {
		x, _ = c.add(true, id, ask(id))
		return x.send(x.opening)
	})
	if err != nil {
		return nil, err
	}
	return x, nil
}

// openStream requests namespaces where such a request has its own stream.
func (c *control) openStream(ctx context.Context, ask func(id uint64) moqt.Message) (exchange, error) {
	stream, err := c.s.peer.Conn.OpenStream(ctx)
	if err != nil {
		return nil, fmt.Errorf("open stream: %w", err)
	}
	x := c.s.exchangeOn(stream, 0)
	defer context.AfterFunc(ctx, x.cancel)()
	err = c.ask(ctx, func(id uint64) error {
		x.number = id
		return x.send(ask(id))
	})
	if err != nil {
		x.cancel()
		return nil, err
	}
	return x, nil
}

// ask sends a request with the next id as soon as the peer allows one.
func (c *control) ask(ctx context.Context, send func(id uint64) error) error {
	select {
	case c.asking <- struct{}{}:
		defer func() { <-c.asking }()
	case <-ctx.Done():
		return fmt.Errorf("await others' requests: %w", context.Cause(ctx))
	}
	if err := c.awaitCredit(ctx); err != nil {
		return fmt.Errorf("await credit: %w", err)
	}
	c.next += 2
	if err := send(c.next - 2); err != nil {
		return fmt.Errorf("send request: %w", err)
	}
	return nil
}

func (c *control) awaitCredit(ctx context.Context) error {
	return c.more.Wait(ctx, &c.mu, func() bool { return ctx.Err() == nil && c.next < c.credit })
}
