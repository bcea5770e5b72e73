package ietf

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// streams uses a stream for each request, from 17 on.
type streams struct {
	s     *Session
	next  atomic.Uint64   // id of our next request
	setup core.SendStream // has our SETUP, and later a GOAWAY
}

// settleStreams exchanges the setups from 17 on. Ours is sent on our first stream, because one
// implementation expects it there.
func (s *Session) settleStreams(ctx context.Context) error {
	setup, err := s.peer.Conn.OpenUniStream()
	if err != nil {
		return fmt.Errorf("open setup stream: %w", err)
	}
	setup.SetPriority(peering.ControlUrgency)
	message := s.withRelayOptions(s.encode(s.d, s.setup()), s.v)
	if _, err := setup.Write(message); err != nil {
		return fmt.Errorf("send setup: %w", err)
	}
	t := &streams{s: s, setup: setup}
	if s.peer.Config.Server {
		t.next.Store(1)
	}
	s.requests = t
	return s.awaitSetup(ctx)
}

// open implements requests.
func (t *streams) open(ctx context.Context, ask func(id uint64) moqt.Message) (exchange, error) {
	first := ask(0)
	stream, err := t.openFor(ctx, first)
	if err != nil {
		return nil, fmt.Errorf("open stream: %w", err)
	}
	x := t.s.exchangeOn(stream, t.newID())
	_, x.offer = first.(moqt.Publish)
	stop := context.AfterFunc(ctx, x.cancel)
	defer stop()
	if err := x.send(ask(x.number)); err != nil { // in one piece, as an incomplete request could block others
		x.cancel()
		return nil, fmt.Errorf("send request: %w", err)
	}
	return x, nil
}

// openFor opens the stream of a request. Those for which no viewer waits can wait for credit.
func (t *streams) openFor(ctx context.Context, m moqt.Message) (core.Stream, error) {
	switch m.(type) {
	case moqt.Subscribe:
		return t.s.peer.OpenRequest(ctx, peering.Lasting)
	case moqt.Fetch:
		return t.s.peer.OpenRequest(ctx, peering.Brief)
	}
	return t.s.peer.Conn.OpenStream(ctx)
}

func (t *streams) newID() uint64 { return t.next.Add(2) - 2 }

// run accepts the peer's requests.
func (t *streams) run(ctx context.Context) error { return t.s.acceptRequests(ctx) }

func (t *streams) goaway(ctx context.Context, m moqt.Goaway) error {
	stop := context.AfterFunc(ctx, func() { t.s.peer.Conn.Close(core.CodeControlTimeout, "") })
	defer stop()
	_, err := t.setup.Write(t.s.encode(t.s.d, m))
	return err
}

// acceptRequests accepts requests on their own streams.
func (s *Session) acceptRequests(ctx context.Context) error {
	refuse := func(stream core.Stream) {
		stream.Reset(s.streamCode(moqt.StreamExcessiveLoad))
		stream.Stop(s.streamCode(moqt.StreamExcessiveLoad))
	}
	return peering.Accept(ctx, &s.peer, s.peer.Conn.AcceptStream, refuse, func(stream core.Stream) {
		s.peer.Work.Run(func(context.Context) error { return s.takeRequest(stream) })
	})
}

// takeRequest reads a request.
func (s *Session) takeRequest(stream core.Stream) error {
	defer s.peer.HalfOpen.End()
	x := s.exchangeOn(stream, 0)
	ctx, cancel := context.WithTimeoutCause(s.peer.Conn.Context(), s.peer.Limits.Request, moq.ErrTimeout)
	defer cancel()
	m, err := x.receive(ctx)
	switch {
	case peering.IsViolation(err):
		return err
	case err != nil: // this affects only the stream
		s.peer.Counters().StreamsRefused.Add(1)
		x.cancel()
		return nil
	}
	id, ok := requestID(m)
	if !ok {
		return peering.Violated("a stream begins with %T", m)
	}
	if err := s.checkID(id); err != nil {
		return err
	}
	x.number = id
	if !s.take(x, m) {
		s.peer.Work.Run(func(context.Context) error { s.refuse(x, kindOf(m), errTooMuch); return nil })
	}
	return nil
}

// requestID returns the id of a request; ok is false for other messages.
func requestID(m moqt.Message) (id uint64, ok bool) {
	switch m := m.(type) {
	case moqt.Subscribe:
		return m.RequestID, true
	case moqt.Fetch:
		return m.RequestID, true
	case moqt.Publish:
		return m.RequestID, true
	case moqt.PublishNamespace:
		return m.RequestID, true
	case moqt.SubscribeNamespace:
		return m.RequestID, true
	case moqt.SubscribeTracks:
		return m.RequestID, true
	case moqt.TrackStatus:
		return m.RequestID, true
	}
	return 0, false
}

// checkID refuses ids that only we can use. Those of clients are even.
func (s *Session) checkID(id uint64) error {
	if id%2 == 0 != s.peer.Config.Server {
		return violation(moqt.CloseInvalidRequestID, "request id %d is not the peer's to use", id)
	}
	return nil
}

// streamExchange is a request with its own stream.
type streamExchange struct {
	s      *Session
	stream core.Stream
	r      *bufio.Reader
	number uint64
	offer  bool          // it offers a track of ours: a FIN from the peer only means that it has no further messages
	newID  func() uint64 // for updates; nil up to 16, where such requests have none
	mu     sync.Mutex    // held while writing, to keep messages in one piece
}

func (s *Session) exchangeOn(stream core.Stream, id uint64) *streamExchange {
	stream.SetPriority(peering.ControlUrgency)
	if s.quirks().unfinished {
		stream = endlessRequest{stream}
	}
	x := &streamExchange{s: s, stream: stream, r: bufio.NewReaderSize(stream, 256), number: id}
	if t, ok := s.requests.(*streams); ok {
		x.newID = t.newID
	}
	return x
}

func (x *streamExchange) id() uint64 { return x.number }

func (x *streamExchange) send(ms ...moqt.Message) error {
	b := x.s.encode(x.s.requestDialect(), ms...)
	x.mu.Lock()
	defer x.mu.Unlock()
	_, err := x.stream.Write(b)
	return err
}

func (x *streamExchange) update(p moqt.Params) error {
	return x.send(moqt.RequestUpdate{RequestID: x.newID(), Existing: x.number, Params: p})
}

func (x *streamExchange) receive(ctx context.Context) (moqt.Message, error) {
	stop := context.AfterFunc(ctx, func() { x.stream.Stop(x.s.streamCode(moqt.StreamCancelled)) })
	defer stop()
	d := x.s.requestDialect()
	t, body, err := moqt.ReadMessage(x.r, d.Version, nil)
	var reset *core.StreamError
	switch {
	case err != nil && ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err == io.EOF && x.s.finCancels() && !x.offer:
		return nil, errPeerCancelled
	case errors.As(err, &reset):
		return nil, fmt.Errorf("%w: %w", errPeerCancelled, err)
	case err != nil:
		return nil, err
	}
	return x.s.decode(d, t, body)
}

// finCancels reports whether a FIN from the peer ends its request: up to 18, and with one
// implementation on all drafts.
func (s *Session) finCancels() bool { return s.v <= moqt.Draft18 || s.quirks().finCancels }

func (x *streamExchange) ended() context.Context { return x.stream.Context() }

func (x *streamExchange) finish() { x.stream.Close() }

func (x *streamExchange) done() {
	x.stream.Stop(x.s.streamCode(moqt.StreamCancelled))
	x.stream.Close()
}

func (x *streamExchange) cancel() {
	x.stream.Stop(x.s.streamCode(moqt.StreamCancelled))
	x.stream.Reset(x.s.streamCode(moqt.StreamCancelled))
}
