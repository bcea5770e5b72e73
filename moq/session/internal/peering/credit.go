package peering

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
)

// Span is how long a request keeps its stream.
type Span uint8

const (
	// Brief requests end with their answer, as a fetch does.
	Brief Span = iota
	// Lasting requests are subscriptions.
	Lasting
)

// ErrNoStream refuses a request because subscriptions take all streams that the peer allows. Readers get its code.
var ErrNoStream = fmt.Errorf("the peer allows no more streams: %w", &core.StreamError{Code: core.StreamOverloaded, Coded: true})

// Overloaded reports whether err says that this relay or one further upstream has no room for a request.
func Overloaded(err error) bool {
	reset, ok := errors.AsType[*core.StreamError](err)
	return ok && reset.Coded && reset.Code == core.StreamOverloaded
}

// returnTime is how long the credit for a stream may take to return after we have closed it, besides returnTrips round
// trips. The peer has to end its half too, and have that acknowledged, and each of those packets may be lost.
const (
	returnTime  = time.Second
	returnTrips = 4
)

// credit estimates whether a request that finds no stream will get one soon. In a burst many do, because the brief requests
// before them are about to end. A peer must not wait for STREAMS_BLOCKED to grant more (RFC 9000 §4.6), so no other credit
// is to be expected.
type credit struct {
	mu      sync.Mutex  // guards what follows
	brief   int         // open streams of brief requests
	due     []time.Time // for each request that has just ended, by when its credit should be back; earliest first
	waiting int         // lasting requests that wait, each of which will keep a stream
}

// expectedLocked returns how many streams should become free.
func (c *credit) expectedLocked(now time.Time) int {
	for len(c.due) > 0 && !c.due[0].After(now) {
		c.due = c.due[1:]
	}
	if len(c.due) == 0 {
		c.due = nil // frees the array of a burst
	}
	return c.brief + len(c.due)
}

// expects reports whether any stream should become free.
func (c *credit) expects(now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.expectedLocked(now) > 0
}

// queue adds a waiting request until it is passed to dequeue, unless those before it will take all streams that are expected.
func (c *credit) queue(now time.Time, span Span) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.waiting >= c.expectedLocked(now) {
		return false
	}
	if span == Lasting {
		c.waiting++
	}
	return true
}

// dequeue removes a waiting request. served: it has got a stream, which is open from now on.
func (c *credit) dequeue(span Span, served bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if span == Lasting {
		c.waiting--
	}
	if !served {
		return
	}
	if len(c.due) > 0 {
		c.due = c.due[1:]
	}
	if span == Brief {
		c.brief++
	}
}

// opened adds the stream of a request that has not waited.
func (c *credit) opened(span Span) {
	if span == Brief {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.brief++
	}
}

// closed removes the stream of a request, whose credit should be back within a time.
func (c *credit) closed(now time.Time, span Span, within time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if span == Brief {
		c.brief--
	}
	c.expectedLocked(now)
	c.due = append(c.due, now.Add(within))
}

// tryOpener is a connection that can tell that it has no stream, with core.ErrNoCredit.
type tryOpener interface{ TryOpenStream() (core.Stream, error) }

// OpenRequest opens the stream of a request for a track. If the peer allows no more, it waits only for one that is about to
// become free, and otherwise returns ErrNoStream.
func (p *Peer) OpenRequest(ctx context.Context, span Span) (core.Stream, error) {
	conn, ok := p.Conn.(tryOpener)
	if !ok || ctx.Err() != nil {
		return p.Conn.OpenStream(ctx)
	}
	stream, err := conn.TryOpenStream()
	switch {
	case err == nil:
		p.credit.opened(span)
	case errors.Is(err, core.ErrNoCredit):
		stream, err = p.awaitStream(ctx, span)
	}
	if errors.Is(err, ErrNoStream) {
		p.outOfStreams()
	}
	if err != nil {
		return nil, err
	}
	context.AfterFunc(stream.Context(), func() { p.credit.closed(time.Now(), span, p.returnWithin()) })
	return stream, nil
}

func (p *Peer) returnWithin() time.Duration { return returnTime + returnTrips*p.Conn.Stats().RTT }

// awaitStream waits for a stream while one is expected.
func (p *Peer) awaitStream(ctx context.Context, span Span) (core.Stream, error) {
	if !p.credit.queue(time.Now(), span) {
		return nil, ErrNoStream
	}
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	var check func()
	check = func() {
		if ctx.Err() == nil && p.credit.expects(time.Now()) {
			time.AfterFunc(returnTime, check)
			return
		}
		giveUp(ErrNoStream)
	}
	time.AfterFunc(returnTime, check)
	stream, err := p.Conn.OpenStream(ctx)
	p.credit.dequeue(span, err == nil)
	if err != nil && ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return stream, err
}

// outOfStreams counts a track that is refused for lack of a stream, and logs the first.
func (p *Peer) outOfStreams() {
	p.Counters().Limited.Over(limitPeerStreams)
	p.warnNoStream.Do(func() {
		p.Log.Warn("peer allows no more streams, so further tracks are refused", "cure", "raise the peer's limit, such as quic.max_streams")
	})
}
