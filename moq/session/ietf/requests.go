package ietf

import (
	"context"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// exchange is all messages about a request, in both directions. Only one goroutine may receive; any
// can send.
type exchange interface {
	// id returns the request's id.
	id() uint64
	// send writes messages in one piece. It waits for credit.
	send(ms ...moqt.Message) error
	// update changes a request of ours. receive returns the answer.
	update(p moqt.Params) error
	// receive returns the next message. io.EOF: no more will follow, but the request continues.
	// errPeerCancelled: the peer has ended the request. When ctx ends it returns the cause.
	receive(ctx context.Context) (moqt.Message, error)
	// ended returns a context that ends when the peer ends the request, or with the session.
	ended() context.Context
	// finish is called after our last message about a request of the peer.
	finish()
	// done is called after the peer's last message about a request of ours.
	done()
	// cancel ends a request of ours that is no longer needed, or one of the peer that cannot be
	// answered.
	cancel()
}

// requests sends and receives requests in the way of a draft.
type requests interface {
	// open sends a request. It waits for credit until ctx ends.
	open(ctx context.Context, ask func(id uint64) moqt.Message) (exchange, error)
	// run accepts the peer's requests until the session ends.
	run(ctx context.Context) error
	// goaway sends a GOAWAY.
	goaway(ctx context.Context, m moqt.Goaway) error
}

// request sends a request and returns the answer, or an error if the peer refuses. It waits no
// longer than a request may take.
func (s *Session) request(ctx context.Context, ask func(id uint64) moqt.Message) (x exchange, answer moqt.Message, err error) {
	if s.peer.GoneAway.Load() {
		return nil, nil, moq.ErrGoingAway
	}
	ctx, cancel := context.WithTimeoutCause(ctx, s.peer.Limits.Request, moq.ErrTimeout)
	defer cancel()
	x, err = s.requests.open(ctx, ask)
	if err != nil && ctx.Err() != nil { // the deadline is the underlying reason
		return nil, nil, context.Cause(ctx)
	}
	if err != nil {
		return nil, nil, err
	}
	answer, err = x.receive(ctx)
	if refused, ok := answer.(moqt.RequestError); ok {
		x.done()
		return nil, nil, refusal{refused}
	}
	if err != nil {
		x.cancel()
		return nil, nil, err
	}
	return x, answer, nil
}

// classOf returns the class of a message for the counters.
func classOf(m moqt.Message) core.Class {
	switch m.(type) {
	case moqt.Setup, moqt.MaxRequestID, moqt.RequestsBlocked:
		return core.ClassSession
	case moqt.Namespace, moqt.NamespaceDone, moqt.PublishNamespace, moqt.PublishNamespaceDone,
		moqt.PublishNamespaceCancel, moqt.SubscribeNamespace, moqt.UnsubscribeNamespace, moqt.SubscribeTracks:
		return core.ClassAnnounce
	case moqt.Subscribe, moqt.SubscribeOK, moqt.Unsubscribe, moqt.PublishDone, moqt.Publish, moqt.RequestUpdate, moqt.PublishStateNotify:
		return core.ClassSubscribe
	case moqt.Fetch, moqt.FetchOK, moqt.FetchCancel:
		return core.ClassFetch
	case moqt.TrackStatus:
		return core.ClassTrackInfo
	case moqt.Goaway:
		return core.ClassGoaway
	}
	return core.ClassOther
}

// encode encodes messages and counts them as sent.
func (s *Session) encode(d moqt.Dialect, ms ...moqt.Message) (b []byte) {
	for _, m := range ms {
		before := len(b)
		b = m.Append(b, d)
		s.peer.CountSent(classOf(m), len(b)-before)
	}
	return b
}

// decode decodes a message and counts it as received.
func (s *Session) decode(d moqt.Dialect, t moqt.Type, body []byte) (moqt.Message, error) {
	m, err := moqt.Decode(t, body, d)
	if err != nil {
		return nil, undecodable(err)
	}
	s.peer.Counters().Control.Received[classOf(m)].Add(uint64(len(body) + 3))
	if err := s.checkParams(m); err != nil {
		return nil, err
	}
	return m, checkTokens(tokensOf(m))
}

// take serves a request on its own goroutine. It returns false if the peer has too many.
func (s *Session) take(x exchange, m moqt.Message) bool {
	slots, limit := &s.peer.Requests, core.LimitOther
	if _, ok := m.(moqt.PublishNamespace); ok { // there is one for each broadcast, as long as that exists
		slots, limit = &s.advertised, core.LimitAnnouncements
	}
	if !slots.Take() {
		s.peer.Counters().Limited.Over(limit)
		return false
	}
	s.peer.Work.Run(func(ctx context.Context) error {
		defer slots.Give()
		return s.serve(ctx, x, m)
	})
	return true
}

// serve answers a request. It returns only errors that end the session.
func (s *Session) serve(ctx context.Context, x exchange, m moqt.Message) error {
	if err := s.authorize(ctx, m); err != nil {
		s.refuse(x, kindOf(m), err)
		return nil
	}
	switch m := m.(type) {
	case moqt.Subscribe:
		return s.serveSubscribe(ctx, x, m)
	case moqt.SubscribeNamespace:
		return s.serveNamespaces(ctx, x, m)
	case moqt.SubscribeTracks:
		return s.serveTracks(ctx, x, m)
	case moqt.PublishNamespace:
		return s.takeNamespace(ctx, x, m)
	case moqt.Publish:
		return s.takePublish(ctx, x, m)
	case moqt.Fetch:
		return s.serveFetch(ctx, x, m)
	case moqt.TrackStatus:
		return s.serveStatus(ctx, x, m)
	}
	s.refuse(x, kindOf(m), errUnsupported)
	return nil
}

// kindOf returns the kind of a request, which determines the answers.
func kindOf(m moqt.Message) moqt.Request {
	switch m.(type) {
	case moqt.Subscribe:
		return moqt.ForSubscribe
	case moqt.Fetch:
		return moqt.ForFetch
	case moqt.Publish:
		return moqt.ForPublish
	case moqt.PublishNamespace:
		return moqt.ForPublishNamespace
	case moqt.SubscribeNamespace, moqt.SubscribeTracks:
		return moqt.ForSubscribeNamespace
	case moqt.TrackStatus:
		return moqt.ForTrackStatus
	}
	return moqt.ForAny
}

// decline refuses a request.
func (s *Session) decline(x exchange, kind moqt.Request, err error) {
	s.peer.CountTimeout(err)
	s.peer.Log.Debug("request refused", "err", err)
	m := moqt.RequestError{For: kind, RequestID: x.id()}
	m.Code, m.Reason = s.refusalOf(err)
	if said, ok := publisherSaid[moqt.RequestError](err); ok {
		m.Code, m.Number, m.Retry, m.Reason = said.Code, said.Number, said.Retry, said.Reason
	}
	if x.send(m) != nil {
		x.cancel()
		return
	}
	x.finish()
}

// refuse refuses a request that nothing else reads, and reads the peer's half to its end.
func (s *Session) refuse(x exchange, kind moqt.Request, err error) {
	s.decline(x, kind, err)
	ctx, cancel := context.WithTimeout(s.peer.Conn.Context(), halfCloseTime)
	defer cancel()
	discardRest(ctx, x)
}

// discardRest reads the peer's half of a request to its end, or stops it when ctx ends. The transport keeps a stream until
// one of the two has happened.
func discardRest(ctx context.Context, x exchange) {
	for {
		if _, err := x.receive(ctx); err != nil {
			return
		}
	}
}

// halfCloseTime is how long we wait for the peer to end its half of a request.
const halfCloseTime = time.Second

// followRequest reads further messages about a request while we serve it. It returns a context that
// ends when the peer ends the request. handle is called for each message; an error ends the
// session. leave is called after our last message.
func (s *Session) followRequest(ctx context.Context, x exchange, handle func(moqt.Message) error) (_ context.Context, leave func()) {
	reading, stopReading := context.WithCancel(ctx)
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(x.ended(), func() { cancel(errPeerCancelled) })
	s.peer.Work.Run(func(context.Context) error {
		defer stopReading()
		for {
			m, err := x.receive(reading)
			if err == nil {
				err = handle(m)
			}
			switch {
			case err == nil:
				continue
			case peering.IsViolation(err):
				return err
			case err != io.EOF:
				cancel(errPeerCancelled)
				discardRest(reading, x)
			}
			return nil
		}
	})
	return ctx, func() {
		stop()
		cancel(nil)
		time.AfterFunc(halfCloseTime, stopReading)
	}
}

// unexpected is an error for a message that is not allowed here.
func unexpected(m moqt.Message) error { return peering.Violated("unexpected %T", m) }
