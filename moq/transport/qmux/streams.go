package qmux

import (
	"cmp"
	"context"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/transport/internal/fairqueue"
	wire "github.com/moqmesh/moqmesh/moq/wire/qmux"
)

// stream is a bidirectional stream: two halves with one id.
type stream struct {
	sendStream
	recvStream
}

var (
	_ core.Stream        = (*stream)(nil)
	_ core.SendStream    = (*sendStream)(nil)
	_ core.ReceiveStream = (*recvStream)(nil)
)

// maxSends bounds the streams whose last frame is not written yet. A peer that
// grants streams without end and reads nothing gets no more of them.
const maxSends = 1 << 14

// OpenStream implements [core.Conn].
func (c *Conn) OpenStream(ctx context.Context) (core.Stream, error) {
	for {
		s, retry, err := c.openBidi()
		if err != nil {
			return nil, err
		}
		if s != nil {
			return s, nil
		}
		select {
		case <-retry:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-c.ctx.Done():
			return nil, context.Cause(c.ctx)
		}
	}
}

// TryOpenStream is OpenStream, but returns [core.ErrNoCredit] instead of waiting.
func (c *Conn) TryOpenStream() (core.Stream, error) {
	s, _, err := c.openBidi()
	if s == nil {
		return nil, cmp.Or(err, core.ErrNoCredit)
	}
	return s, nil
}

// GrantStreams lets the peer have n streams of each kind open, if [Config] allows it fewer. We can then have as many.
func (c *Conn) GrantStreams(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for k, had := range c.slots {
		if n > 0 && uint64(n) > had {
			c.slots[k] = uint64(n)
			c.allowLocked(kind(k), uint64(n)-had)
		}
	}
	c.mostSends = max(c.mostSends, 3*n) // our streams of both kinds, and the peer's bidirectional ones
	c.openWait.Open()
}

// UniStreamCredit returns how many more unidirectional streams the peer allows now, which is known once c is ready.
func (c *Conn) UniStreamCredit() (n uint64, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.openLimit[uni] - c.opened[uni], c.peer != nil
}

// openBidi opens a stream, or returns what to wait for.
func (c *Conn) openBidi() (*stream, <-chan struct{}, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ended {
		return nil, nil, context.Cause(c.ctx)
	}
	if !c.mayOpenLocked(bidi) {
		return nil, c.openWait.Next(), nil
	}
	id := c.openIDLocked(bidi)
	s := new(stream)
	c.addSendLocked(&s.sendStream, id)
	c.addRecvLocked(&s.recvStream, id)
	return s, nil, nil
}

// OpenUniStream implements [core.Conn].
func (c *Conn) OpenUniStream() (core.SendStream, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ended {
		return nil, context.Cause(c.ctx)
	}
	if !c.mayOpenLocked(uni) {
		return nil, core.ErrNoCredit
	}
	s := new(sendStream)
	c.addSendLocked(s, c.openIDLocked(uni))
	return s, nil
}

func (c *Conn) mayOpenLocked(k kind) bool {
	return c.opened[k] < c.openLimit[k] && len(c.sends) < c.mostSends
}

func (c *Conn) openIDLocked(k kind) uint64 {
	id := streamID(k, c.opened[k], c.cfg.Client)
	c.opened[k]++
	return id
}

// AcceptStream implements [core.Conn].
func (c *Conn) AcceptStream(ctx context.Context) (core.Stream, error) {
	s, err := c.acceptBidi.take(ctx, c)
	if err != nil {
		return nil, err
	}
	return s, nil
}

// AcceptUniStream implements [core.Conn].
func (c *Conn) AcceptUniStream(ctx context.Context) (core.ReceiveStream, error) {
	s, err := c.acceptUni.take(ctx, c)
	if err != nil {
		return nil, err
	}
	return s, nil
}

// acceptQueue has the peer's streams of one kind until they are accepted. Conn.mu guards it.
type acceptQueue[T any] struct {
	streams []*T
	added   gate.Gate
}

func (q *acceptQueue[T]) addLocked(s *T) {
	q.streams = append(q.streams, s)
	q.added.Open()
}

// take waits for a stream until ctx or the connection ends. What came before the end is still there to be had.
func (q *acceptQueue[T]) take(ctx context.Context, c *Conn) (*T, error) {
	for {
		ended := cmp.Or(context.Cause(ctx), context.Cause(c.ctx))
		c.mu.Lock()
		if s, ok := pop(&q.streams); ok {
			c.mu.Unlock()
			return s, nil
		}
		added := q.added.Next()
		c.mu.Unlock()
		if ended != nil {
			return nil, ended
		}
		select {
		case <-added:
		case <-ctx.Done():
		case <-c.ctx.Done():
		}
	}
}

func (c *Conn) addSendLocked(s *sendStream, id uint64) {
	s.c, s.id, s.urgency = c, id, defaultUrgency
	s.entry = *fairqueue.NewEntry(s, 0)
	if c.peer != nil {
		s.credit.limit = sendLimit(c.peer, id, c.ours(id))
	}
	c.sends[id] = s
}

func (c *Conn) addRecvLocked(s *recvStream, id uint64) {
	s.c, s.id = c, id
	s.window.limit = uint64(c.cfg.StreamWindow)
	s.readable.L = &c.mu
	c.recvs[id] = s
}

// dropSendLocked forgets a sending half whose last frame is written.
func (c *Conn) dropSendLocked(s *sendStream) {
	delete(c.sends, s.id)
	c.freeLocked(s.id)
	c.openWait.Open()
}

// dropRecvLocked forgets a receiving half that its reader is done with.
func (c *Conn) dropRecvLocked(s *recvStream) {
	delete(c.recvs, s.id)
	c.freeLocked(s.id)
}

// freeLocked gives the slot of a stream back to the peer if it was the peer's
// and both halves are over.
func (c *Conn) freeLocked(id uint64) {
	if c.ours(id) || c.sends[id] != nil || c.recvs[id] != nil {
		return
	}
	c.allowLocked(kindOf(id), 1)
}

// allowLocked lets the peer open n more streams of a kind.
func (c *Conn) allowLocked(k kind, n uint64) {
	if c.cfg.Version == wire.Legacy {
		c.peerLimit[k] += n
		return
	}
	c.freed[k] += n
	c.wakeWriterLocked()
}

// recvLocked returns the receiving half that a frame is for, nil if it is over.
func (c *Conn) recvLocked(id uint64) (*recvStream, error) {
	if c.ours(id) && kindOf(id) == uni {
		return nil, violation(StreamState, "data on stream %d, which only we send on", id)
	}
	if err := c.knowLocked(id); err != nil {
		return nil, err
	}
	return c.recvs[id], nil
}

// sendLocked returns the sending half that a frame is for, nil if it is over.
func (c *Conn) sendLocked(id uint64) (*sendStream, error) {
	if !c.ours(id) && kindOf(id) == uni {
		return nil, violation(StreamState, "credit or stop on stream %d, which only the peer sends on", id)
	}
	if err := c.knowLocked(id); err != nil {
		return nil, err
	}
	return c.sends[id], nil
}

// knowLocked makes sure that stream id was opened at some time. The first frame
// of a peer's stream opens it and all of its kind below.
func (c *Conn) knowLocked(id uint64) error {
	k, index := kindOf(id), indexOf(id)
	if c.ours(id) {
		if index >= c.opened[k] {
			return violation(StreamState, "stream %d, which we never opened", id)
		}
		return nil
	}
	if index >= c.peerLimit[k] {
		return c.overrun(StreamLimit, "stream %d, limit %d of its kind", id, c.peerLimit[k])
	}
	for c.peerOpened[k] <= index {
		c.openedByPeerLocked(streamID(k, c.peerOpened[k], !c.cfg.Client))
		c.peerOpened[k]++
	}
	return nil
}

// openedByPeerLocked queues a new stream for Accept. The queue has at most as
// many as the peer may have open, as a slot is free again only after Accept.
func (c *Conn) openedByPeerLocked(id uint64) {
	if kindOf(id) == uni {
		s := new(recvStream)
		c.addRecvLocked(s, id)
		c.acceptUni.addLocked(s)
		return
	}
	s := new(stream)
	c.addSendLocked(&s.sendStream, id)
	c.addRecvLocked(&s.recvStream, id)
	c.acceptBidi.addLocked(s)
}

// releaseLocked returns n bytes of connection credit to the peer.
func (c *Conn) releaseLocked(n uint64) {
	c.window.release(n)
	c.grantSoonLocked(&c.window)
}

// grantSoonLocked has the writer announce a limit that is due. The legacy
// framing has no such frame: there the room is available at once.
func (c *Conn) grantSoonLocked(w *recvWindow) (due bool) {
	if c.cfg.Version == wire.Legacy {
		w.grant()
		return false
	}
	if due = w.due(); due {
		c.wakeWriterLocked()
	}
	return due
}
