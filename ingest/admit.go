package ingest

import (
	"context"
	"errors"
	"net"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// account returns the account of a broadcast. It is the encoder's own claim until the relay or the control API has accepted it.
func (b *broadcast) account() string { return share.Account(path.Join(b.root, b.name)) }

// admit gives a broadcast whose account is verified its lease.
func (s *Server) admit(b *broadcast) error {
	evict := func(why *limitError) { s.evicting.Go(func() { s.evict(b, why) }) }
	l, refused := s.room.admit(time.Now(), b.account(), b.up.origin.Cache(), evict)
	if refused != nil {
		s.countLimit(b, refused, "broadcast refused")
		return refused
	}
	b.lease = l
	return nil
}

// evict ends a broadcast at once, and disconnects its encoder, which learns the reason from [encoder.why].
func (s *Server) evict(b *broadcast, why *limitError) {
	s.countLimit(b, why, "broadcast closed")
	<-b.ready
	if b.err != nil {
		return
	}
	b.mu.Lock()
	b.up.b.Close(why)
	if b.encoder != nil {
		b.encoder.close()
	}
	b.encoder, b.over = nil, true
	b.input.Close(time.Now())
	b.mu.Unlock()
	s.forget(b)
	b.up.abort(why)
}

// countLimit counts and logs a broadcast that was refused or closed.
func (s *Server) countLimit(b *broadcast, why *limitError, event string) {
	s.counter(why).Add(1)
	if repeats, ok := s.limitLines.Allow(time.Now(), event+why.limit+b.account(), ""); ok {
		s.log.Warn(event, "scope", b.account(), "broadcast", b.name, "reason", why.text, "repeats", repeats)
	}
}

func (s *Server) counter(why *limitError) *atomic.Uint64 {
	return &s.limited[slices.Index(limitNames[:], why.limit)]
}

// keepRoom does the periodic work of the room until ctx ends.
func (s *Server) keepRoom(ctx context.Context) error {
	for now := range timing.Ticks(ctx, time.Second) {
		s.room.advance(now)
	}
	return nil
}

// handshakeMemory is about what a connection takes until it is admitted.
const handshakeMemory = 128 << 10

// handshakes bounds the connections that are not admitted yet. Their accounts are unknown, so the limit is shared by address:
// a new connection ends the oldest of the address that has the most.
type handshakes struct {
	mu   sync.Mutex
	pool *share.Pool[*context.CancelCauseFunc]
}

// newHandshakes gives them an eighth of a memory budget.
func newHandshakes(budget int64) *handshakes {
	return &handshakes{pool: share.New[*context.CancelCauseFunc](min(max(budget/8/handshakeMemory, 1), maxConns))}
}

// begin counts a connection until done is called. If it has to give way, cancel is called with errConnLimit.
func (h *handshakes) begin(from net.Addr, cancel context.CancelCauseFunc) (done func()) {
	host, _, _ := net.SplitHostPort(from.String())
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, other := range h.pool.Put(host, &cancel, 1) {
		(*other)(errConnLimit)
	}
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.pool.Release(&cancel)
	}
}

// serve takes an encoder's connection in the background. take calls admitted once the encoder has a broadcast. Until then
// its context ends if too many are connecting.
func (s *Server) serve(ctx context.Context, conns *sync.WaitGroup, kind string, from net.Addr, take func(ctx context.Context, admitted func()) error) {
	ctx, cancel := context.WithCancelCause(ctx)
	done := s.handshakes.begin(from, cancel)
	conns.Go(func() {
		defer cancel(nil)
		err := contain(func() error { return take(ctx, done) })
		done()
		if errors.Is(context.Cause(ctx), errConnLimit) {
			s.counter(errConnLimit).Add(1)
			err = errConnLimit
		}
		s.report(kind, from, err)
	})
}
