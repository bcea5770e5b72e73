package ietf

import (
	"context"

	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// sort passes a message on to its request.
func (c *control) sort(ctx context.Context, m moqt.Message) error {
	if id, ok := requestID(m); ok {
		return c.take(id, m)
	}
	switch m := m.(type) {
	case moqt.SubscribeOK:
		return c.answer(ctx, m.RequestID, m)
	case moqt.RequestOK:
		return c.answer(ctx, m.RequestID, m)
	case moqt.RequestError:
		return c.answer(ctx, m.RequestID, m)
	case moqt.FetchOK:
		return c.answer(ctx, m.RequestID, m)
	case moqt.PublishDone:
		if c.s.checkID(m.RequestID) == nil { // about a track that the peer has offered
			return c.pass(ctx, c.find(c.theirs, m.RequestID), m)
		}
		return c.answer(ctx, m.RequestID, m)
	case moqt.RequestUpdate:
		return c.pass(ctx, c.subscription(m.Existing), m)
	case moqt.Unsubscribe:
		c.drop(c.subscription(m.RequestID))
	case moqt.FetchCancel:
		c.drop(c.find(c.theirs, m.RequestID))
	case moqt.UnsubscribeNamespace:
		if m.Prefix == nil {
			c.drop(c.find(c.theirs, m.RequestID))
		} else {
			c.drop(c.about(c.theirs, moqt.ForSubscribeNamespace, m.Prefix))
		}
	case moqt.PublishNamespaceDone:
		c.drop(c.advertisement(c.theirs, m.RequestID, m.Namespace))
	case moqt.PublishNamespaceCancel:
		c.drop(c.advertisement(c.ours, m.RequestID, m.Namespace))
	case moqt.MaxRequestID:
		return c.raise(m.Max)
	case moqt.RequestsBlocked: // we allow all ids from the start
	case moqt.Goaway:
		return c.s.takeGoaway(m)
	default:
		return unexpected(m)
	}
	return nil
}

// take starts a request of the peer.
func (c *control) take(id uint64, m moqt.Message) error {
	if err := c.s.checkID(id); err != nil {
		return err
	}
	if id >= allRequests {
		return violation(moqt.CloseTooManyRequests, "request id %d is above the bound", id)
	}
	x, ok := c.add(false, id, m)
	if !ok {
		return violation(moqt.CloseInvalidRequestID, "request id %d is in use", id)
	}
	if !c.s.take(x, m) {
		c.s.decline(x, kindOf(m), errTooMuch) // on this goroutine, so that a peer that reads no answers cannot send more requests
	}
	return nil
}

// add adds a request. It returns false if the id is in use.
func (c *control) add(ours bool, id uint64, opening moqt.Message) (x *controlExchange, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	to := c.sideLocked(ours)
	if _, used := to[id]; used {
		return nil, false
	}
	x = &controlExchange{c: c, ours: ours, number: id, opening: opening, in: make(chan moqt.Message, maxUnread)}
	x.gone, x.end = context.WithCancel(c.s.peer.Conn.Context())
	to[id] = x
	return x, true
}

// sideLocked returns the requests of one side.
func (c *control) sideLocked(ours bool) map[uint64]*controlExchange {
	if ours {
		return c.ours
	}
	return c.theirs
}

// answer passes an answer on to its request. That may already have been given up.
func (c *control) answer(ctx context.Context, id uint64, m moqt.Message) error {
	return c.pass(ctx, c.find(c.ours, id), m)
}

func (c *control) find(in map[uint64]*controlExchange, id uint64) *controlExchange {
	c.mu.Lock()
	defer c.mu.Unlock()
	return in[id]
}

// subscription returns one that the peer reads: it requested it, or accepted our offer.
func (c *control) subscription(id uint64) *controlExchange {
	if c.s.checkID(id) == nil {
		return c.find(c.theirs, id)
	}
	if x := c.find(c.ours, id); x != nil && kindOf(x.opening) == moqt.ForPublish {
		return x
	}
	return nil
}

// advertisement returns the one that a message is about. On 14 and 15 messages name the namespace
// instead of the request.
func (c *control) advertisement(in map[uint64]*controlExchange, id uint64, ns moqt.TrackNamespace) *controlExchange {
	if c.s.v >= moqt.Draft16 {
		return c.find(in, id)
	}
	return c.about(in, moqt.ForPublishNamespace, ns)
}

// about returns the newest active request of a kind for a namespace.
func (c *control) about(in map[uint64]*controlExchange, kind moqt.Request, ns moqt.TrackNamespace) (newest *controlExchange) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, x := range in {
		if x.about(kind, ns) && x.gone.Err() == nil && (newest == nil || id > newest.number) {
			newest = x
		}
	}
	return newest
}

// pass passes a message on to the goroutine of its request. It waits if too many are unread.
func (c *control) pass(ctx context.Context, x *controlExchange, m moqt.Message) error {
	if x == nil {
		return nil // it has ended
	}
	select {
	case x.in <- m:
	case <-x.gone.Done():
	case <-ctx.Done():
	}
	return nil
}

// drop is called when the peer has ended a request.
func (c *control) drop(x *controlExchange) {
	if x != nil {
		x.end()
	}
}

// raise sets a higher limit for our request ids. It cannot decrease.
func (c *control) raise(bound uint64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if bound <= c.credit {
		return peering.Violated("request bound falls from %d to %d", c.credit, bound)
	}
	c.credit = bound
	c.more.Open()
	return nil
}

// forget removes a request.
func (c *control) forget(x *controlExchange) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.sideLocked(x.ours), x.number)
	x.end()
}
