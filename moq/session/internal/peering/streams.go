package peering

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
)

// Streams limits how many streams the peer can have open.
type Streams struct {
	conn             streamBounder // nil: it has no such limit
	requests, groups int
	spare            int

	mu   sync.Mutex // guards most
	most int        // largest number of our subscriptions so far
}

// streamBounder is a connection that closes itself if the peer exceeds the limit.
type streamBounder interface{ BoundStreams(bidi, uni int) }

// NewStreams allows the peer as many requests as we answer, and the groups of each of our
// subscriptions. In addition it can have twice as many streams as may be half open: streams that we
// refuse stay open until the peer has noticed.
func NewStreams(conn any, requests, groups, opening int) *Streams {
	s := &Streams{requests: requests, groups: groups, spare: 2 * opening}
	if s.conn, _ = conn.(streamBounder); s.conn != nil {
		s.conn.BoundStreams(requests+s.spare, s.spare)
	}
	return s
}

// grantTo has the transport allow the peer a stream for each request that we answer, and as many for groups. Its own limit
// is for strangers, since it is set before the peer has identified itself.
func (s *Streams) grantTo(conn core.Conn) {
	if c, ok := conn.(interface{ GrantStreams(n int) }); ok {
		c.GrantStreams(s.requests + s.spare)
	}
}

// Subscribed sets the number of our subscriptions. The limit does not decrease, as groups of
// earlier subscriptions may still arrive.
func (s *Streams) Subscribed(now int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now > s.most && s.conn != nil {
		s.most = now
		s.conn.BoundStreams(s.requests+s.spare, s.groups*now+s.spare)
	}
}

// HalfOpen limits how many streams of the peer can have an incomplete header or request.
type HalfOpen struct {
	slots     chan struct{} // one token for each stream
	exhausted atomic.Bool   // waiting for a slot has failed, and none has been free since
}

// NewHalfOpen allows up to most such streams.
func NewHalfOpen(most int) *HalfOpen { return &HalfOpen{slots: make(chan struct{}, most)} }

// HeaderTime is how long the header of a group stream can take. In a burst all streams open before
// a slow link has delivered the first one.
const HeaderTime = time.Minute

// slotWait is how long a stream waits for a slot.
const slotWait = 100 * time.Millisecond

// Begin takes a slot until End is called. Bursts of complete requests, for example after a relay
// has changed its route, can arrive faster than we read them, so Begin waits for a free slot. It
// waits only once for a peer that leaves its streams half open.
func (h *HalfOpen) Begin(ctx context.Context) bool {
	select {
	case h.slots <- struct{}{}:
		h.exhausted.Store(false)
		return true
	default:
	}
	if h.exhausted.Load() {
		return false
	}
	timer := time.NewTimer(slotWait)
	defer timer.Stop()
	select {
	case h.slots <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	case <-timer.C:
		h.exhausted.Store(true)
		return false
	}
}

// End returns the slot.
func (h *HalfOpen) End() { <-h.slots }

// Accept passes the peer's streams to take until the connection ends. Each is half open until take
// or what it starts calls HalfOpen.End. If there are too many, refuse is called instead.
func Accept[S any](ctx context.Context, p *Peer, accept func(context.Context) (S, error), refuse, take func(S)) error {
	for {
		stream, err := accept(ctx)
		if err != nil {
			return fmt.Errorf("accept stream: %w", err)
		}
		if p.HalfOpen.Begin(ctx) {
			take(stream)
			continue
		}
		p.Counters().Limited.Over(core.LimitOpening)
		refuse(stream)
	}
}

// IsPing reports whether err, from reading the type of a unidirectional stream, means that the peer
// has cancelled it. A relay that cannot send a PING of QUIC asks for an acknowledgement in this way.
func IsPing(err error) bool {
	reset, ok := errors.AsType[*core.StreamError](err)
	return ok && reset.Remote && reset.Code == core.StreamCancelled
}
