package ordered

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// fetch is a goroutine that gets one group, and wakes the reader whenever more of it has arrived.
type fetch struct {
	cancel  context.CancelFunc
	group   atomic.Pointer[moq.GroupReader] // set once the group has begun to arrive
	failure atomic.Pointer[fetchFailure]
	found   bool // the reader has taken group
}

type fetchFailure struct {
	err   error
	final bool // another attempt would not help
}

// startFetches starts the fetches that are due, and returns when the next is; zero = only after an event.
func (r *Reader) startFetches(now time.Time) time.Time {
	for {
		s, next := r.queue.Fetch(now)
		if s == nil {
			return next
		}
		ctx, cancel := context.WithCancel(context.Background()) // a fetch outlasts the call of Next, and Close ends it
		f, group := &fetch{cancel: cancel}, s.Group()
		s.Source = &source{fetch: f}
		if r.fetches == nil {
			r.fetches = make(map[*source]*slot)
		}
		r.fetches[s.Source] = s
		r.fetchers.Go(func() { r.runFetch(ctx, f, group) })
	}
}

// collect tells the queue of the fetches that have begun to bring their group, and then of those that have failed.
func (r *Reader) collect(now time.Time) {
	for src, s := range r.fetches {
		if g := src.fetch.group.Load(); g != nil && !src.fetch.found {
			src.cursor, src.scout, src.fetch.found = *g, *g, true
			r.queue.Found(now, s)
			r.watchSize(src)
		}
	}
	for src, s := range r.fetches {
		if failure := src.fetch.failure.Load(); failure != nil && r.track.Err() == nil { // else all fetches fail
			r.release(src)
			r.queue.Fail(now, s, failure.err, failure.final)
		}
	}
}

// runFetch keeps the group until ctx ends, unless it fails.
func (r *Reader) runFetch(ctx context.Context, f *fetch, group uint64) {
	fail := func(err error, final bool) {
		f.failure.Store(&fetchFailure{err, final})
		r.wake()
	}
	release := func() {}
	if r.opts.Admit != nil {
		var err error
		if release, err = r.opts.Admit(ctx); err != nil {
			fail(err, true)
			return
		}
	}
	g, err := r.download(ctx, f, group)
	if r.opts.FetchExpired && g != nil && errors.Is(err, moq.ErrExpired) && f.group.Load() == nil {
		// The relay may have answered from a copy that was still arriving, and has expired for its other readers.
		g.Close()
		g, err = r.download(ctx, f, group)
	}
	release()
	if g != nil {
		defer g.Close()
	}
	if err != nil {
		// A group that expires while it is read from the cache may still be at the publisher.
		fail(err, errors.Is(err, moq.ErrNotFound) || errors.Is(err, moq.ErrExpired) && f.group.Load() == nil)
		return
	}
	<-ctx.Done()
}

// download returns when the group has arrived. It asks for the group from its first frame, which every version of the
// protocols can. The caller closes the result unless it is nil.
func (r *Reader) download(ctx context.Context, f *fetch, group uint64) (*moq.Fetched, error) {
	if r.opts.FetchTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, r.opts.FetchTimeout, moq.ErrTimeout)
		defer cancel()
	}
	g, err := r.track.Fetch(ctx, group, 0, r.opts.FetchPriority)
	if err != nil {
		return nil, err
	}
	start := g.GroupReader
	for over := false; !over; {
		if err := g.Wait(ctx); err != nil {
			return g, err
		}
		_, over = skim(&g.GroupReader)
		if err := g.Err(); err != nil {
			return g, err
		}
		f.group.Store(&start)
		r.wake()
	}
	return g, nil
}
