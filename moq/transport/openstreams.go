package transport

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/moq/session/core"
)

// usualStreams is how many streams of each kind a peer can have open before its session sets a
// limit.
const usualStreams = 4096

// excessTime is how long a peer can exceed its limit. It may have opened many streams at once, and
// needs time to learn that they were refused and to close them.
const excessTime = 3 * time.Second

// openStreams accepts the peer's streams and counts those that it has not ended. A refused stream
// stays in quic-go until the peer reports its final size, so a peer that never does could use up
// memory, as far as the connection's credit allows. That credit is the same for all, since it is
// granted before the peer has identified itself. So a connection that stays above its limit is
// closed.
type openStreams struct {
	c         *quic.Conn
	bidi, uni openCount
}

type openCount struct {
	n, most atomic.Int64
	watched atomic.Bool // the limit is exceeded and will be checked again
	ended   func(int64) // shared by all streams
}

func newOpenStreams(c *quic.Conn) *openStreams {
	o := &openStreams{c: c}
	for _, k := range []*openCount{&o.bidi, &o.uni} {
		k.most.Store(usualStreams)
		k.ended = func(int64) { k.n.Add(-1) }
	}
	return o
}

// BoundStreams sets how many streams the peer can have open.
func (o *openStreams) BoundStreams(bidi, uni int) {
	o.bidi.most.Store(int64(bidi))
	o.uni.most.Store(int64(uni))
}

func (o *openStreams) acceptBidi(ctx context.Context) (*quic.Stream, error) {
	s, err := o.c.AcceptStream(ctx)
	if err == nil {
		o.count(&o.bidi, s)
	}
	return s, err
}

func (o *openStreams) acceptUni(ctx context.Context) (*quic.ReceiveStream, error) {
	s, err := o.c.AcceptUniStream(ctx)
	if err == nil {
		o.count(&o.uni, s)
	}
	return s, err
}

func (o *openStreams) count(k *openCount, s interface{ SetReceiveFinalSizeCallback(func(int64)) }) {
	if k.n.Add(1) > k.most.Load() && k.watched.CompareAndSwap(false, true) {
		timer := time.AfterFunc(excessTime, func() { o.closeIfOver(k) })
		context.AfterFunc(o.c.Context(), func() { timer.Stop() })
	}
	s.SetReceiveFinalSizeCallback(k.ended)
}

// closeIfOver closes the connection if the peer still has too many streams open.
func (o *openStreams) closeIfOver(k *openCount) {
	k.watched.Store(false)
	if k.n.Load() > k.most.Load() {
		o.c.CloseWithError(quic.ApplicationErrorCode(core.CodeProtocolViolation), "too many open streams")
	}
}
