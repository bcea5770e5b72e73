package transport

import (
	"context"
	"sync"
)

// sorter accepts the peer's streams of one kind and sorts each on a goroutine of its own, which the peer's stream limit
// also limits. It accepts in the background until the session first asks for a stream. From then on the goroutine that
// waits in take does that, which saves one for each session and kind.
type sorter[T any] struct {
	accept         func(context.Context) (T, error)
	sort           func(T)
	stopBackground context.CancelFunc

	mu     sync.Mutex
	sorted []T                // for the session; the peer's stream limit limits these, too
	wait   context.Context    // ends when there is one; nil if nobody has waited since the last
	wake   context.CancelFunc // ends wait
}

// start begins to accept. sort passes the streams of the session to hand.
func (s *sorter[T]) start(conn context.Context, accept func(context.Context) (T, error), sort func(T)) {
	ctx, stop := context.WithCancel(conn)
	s.accept, s.sort, s.stopBackground = accept, sort, stop
	go s.acceptUntil(ctx)
}

// acceptUntil returns when ctx or the connection ends.
func (s *sorter[T]) acceptUntil(ctx context.Context) {
	for {
		stream, err := s.accept(ctx)
		if err != nil {
			return
		}
		go s.sort(stream)
	}
}

// hand passes a stream to take.
func (s *sorter[T]) hand(stream T) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sorted = append(s.sorted, stream)
	if s.wait != nil {
		s.wake()
		s.wait, s.wake = nil, nil
	}
}

// next returns a sorted stream, or else a context that ends with the session or when there is one.
func (s *sorter[T]) next(session context.Context) (stream T, wait context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.sorted) > 0 {
		stream, s.sorted[0] = s.sorted[0], stream
		s.sorted = s.sorted[1:]
		return stream, nil
	}
	if s.wait == nil {
		s.wait, s.wake = context.WithCancel(session)
	}
	return stream, s.wait
}

// take returns the next stream of the session, until that or ctx ends.
func (s *sorter[T]) take(ctx, session context.Context) (none T, err error) {
	s.stopBackground()
	for session.Err() == nil {
		stream, wait := s.next(session)
		if wait == nil {
			return stream, nil
		}
		if ctx.Err() != nil {
			return none, context.Cause(ctx)
		}
		if ctx == session {
			s.await(wait)
			continue
		}
		either, cancel := context.WithCancel(wait)
		stop := context.AfterFunc(ctx, cancel)
		s.await(either)
		stop()
		cancel()
	}
	return none, context.Cause(session)
}

// await accepts streams until ctx ends. If the connection ends first, the session is about to, and has the reason.
func (s *sorter[T]) await(ctx context.Context) {
	s.acceptUntil(ctx)
	<-ctx.Done()
}
