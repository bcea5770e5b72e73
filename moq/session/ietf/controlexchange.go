package ietf

import (
	"context"
	"slices"

	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// controlExchange is a request on the control stream.
type controlExchange struct {
	c       *control
	ours    bool
	number  uint64
	opening moqt.Message
	in      chan moqt.Message
	gone    context.Context // ends with the request
	end     func()
}

// maxUnread is how many messages of a request can be unread before the whole control stream waits.
const maxUnread = 16

func (x *controlExchange) id() uint64 { return x.number }

func (x *controlExchange) send(ms ...moqt.Message) error { return x.c.send(ms...) }

func (x *controlExchange) update(p moqt.Params) error {
	return x.c.ask(x.gone, func(id uint64) error {
		return x.send(moqt.RequestUpdate{RequestID: id, Existing: x.number, Params: p})
	})
}

// receive returns messages that arrived before the end of the request first.
func (x *controlExchange) receive(ctx context.Context) (moqt.Message, error) {
	select {
	case m := <-x.in:
		return m, nil
	default:
	}
	select {
	case m := <-x.in:
		return m, nil
	case <-x.gone.Done():
		if err := context.Cause(x.c.s.peer.Conn.Context()); err != nil {
			return nil, err
		}
		return nil, errPeerCancelled
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func (x *controlExchange) ended() context.Context { return x.gone }
func (x *controlExchange) finish()                { x.c.forget(x) }
func (x *controlExchange) done()                  { x.c.forget(x) }

// cancel sends the message that ends this kind of request.
func (x *controlExchange) cancel() {
	x.c.forget(x)
	if _, offer := x.opening.(moqt.Publish); !x.ours && offer {
		x.send(moqt.Unsubscribe{RequestID: x.number})
	}
	if !x.ours {
		return
	}
	switch m := x.opening.(type) {
	case moqt.Publish:
		x.send(moqt.PublishDone{RequestID: x.number, Status: moqt.DoneSubscriptionEnded, Reason: "not accepted in time"})
	case moqt.Subscribe:
		x.send(moqt.Unsubscribe{RequestID: x.number})
	case moqt.Fetch:
		x.send(moqt.FetchCancel{RequestID: x.number})
	case moqt.SubscribeNamespace:
		x.send(moqt.UnsubscribeNamespace{RequestID: x.number})
	case moqt.PublishNamespace:
		x.send(moqt.PublishNamespaceDone{RequestID: x.number, Namespace: m.Namespace})
	}
}

// about reports whether the request is of a kind and for a namespace.
func (x *controlExchange) about(kind moqt.Request, ns moqt.TrackNamespace) bool {
	switch m := x.opening.(type) {
	case moqt.PublishNamespace:
		return kind == moqt.ForPublishNamespace && slices.Equal(m.Namespace, ns)
	case moqt.SubscribeNamespace:
		return kind == moqt.ForSubscribeNamespace && slices.Equal(m.Prefix, ns)
	}
	return false
}
