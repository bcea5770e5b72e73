package ordered

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/ordered/sequence"
	"github.com/moqmesh/moqmesh/moq"
)

// Shared is a track that several readers read, each from its own place. They fetch group after group by number, from
// the cache or else from the publisher. Its subscription, if it has one, fills the cache and tells how far the track
// has come. It is safe for concurrent use.
type Shared struct {
	track    *moq.Track
	close    func()
	deadline time.Duration

	mu        sync.Mutex // guards what follows
	arrived   gate.Gate
	arrivals  uint64
	next      uint64 // above the groups that have arrived; readers of later ones wait
	ended     bool   // no more will arrive
	finished  bool   // because the publisher says so
	overtaken *sequence.Queue[struct{}]
	readers   map[*Reader]struct{}
}

func newShared(t *moq.Track, deadline time.Duration) *Shared {
	overtaken := sequence.New[struct{}](Policy{Deadline: deadline, Unordered: true})
	return &Shared{track: t, deadline: deadline, overtaken: overtaken, readers: make(map[*Reader]struct{})}
}

// Hold shares a track whose groups are in the past. Close drops it.
func Hold(t *moq.Track) *Shared {
	s := newShared(t, 0)
	s.close, s.ended = t.Drop, true
	return s
}

// Share shares a subscription until ctx ends; Close closes it. Readers wait until the deadline for a group that was
// overtaken or reset, if they cannot fetch it.
func Share(ctx context.Context, sub *moq.Subscription, deadline time.Duration) *Shared {
	s := newShared(sub.Track(), deadline)
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	s.close = func() {
		cancel()
		watching.Wait()
		sub.Close()
	}
	watching.Go(func() {
		for s.watch(ctx, sub) {
		}
	})
	return s
}

// watch waits for the next group, and reports whether there was one.
func (s *Shared) watch(ctx context.Context, sub *moq.Subscription) bool {
	g, ok, err := sub.NextGroup(ctx) // readers get the error from the track
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended, s.finished = !ok, !ok && err == nil
	if ok {
		now := time.Now()
		s.arrivals++
		s.next = max(s.next, g.Sequence()+1)
		if slot := s.overtaken.Arrive(now, g.Sequence()); slot != nil {
			s.overtaken.Remove(slot)
		}
		declareUnused(s.overtaken, s.track)
		for s.overtaken.GiveUp(now, sequence.Pressure[struct{}]{}).OK { // each reader reports its own gaps
		}
	}
	s.arrived.Open()
	for r := range s.readers {
		r.wake()
	}
	return ok
}

// Track returns the track.
func (s *Shared) Track() *moq.Track { return s.track }

// Close releases the track.
func (s *Shared) Close() { s.close() }

// Finished reports whether the publisher has ended the track.
func (s *Shared) Finished() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.finished
}

// Refused reports whether the subscription has failed before its first group.
func (s *Shared) Refused() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ended && !s.finished && s.next == 0
}

// Failed reports whether the subscription has ended with an error.
func (s *Shared) Failed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ended && !s.finished
}

// Has reports whether a group is here.
func (s *Shared) Has(group uint64) bool { return len(s.track.Sequences(group, group)) > 0 }

// declarationWait is how long the declaration of unused numbers may take to follow the group after them.
const declarationWait = 50 * time.Millisecond

// fetchWait returns how long to wait before a number is fetched.
func (b *byNumber) fetchWait(group uint64) time.Duration {
	if s := b.shared; b.only == nil && s.track.HasUnused() && !s.Has(group) {
		return declarationWait
	}
	return 0
}

// Passed reports whether a group after the given one has arrived.
func (s *Shared) Passed(group uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.next > group+1
}

// First waits for a group from the given one on, and returns the lowest that is here. ok is false at the end of the
// track.
func (s *Shared) First(ctx context.Context, from uint64) (group uint64, ok bool) {
	if s.arrived.Wait(ctx, &s.mu, func() bool { return s.ended || s.next > from }) != nil {
		return 0, false
	}
	if here := s.track.Sequences(from, math.MaxInt64); len(here) > 0 {
		return here[0], true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.next - 1, s.next > from
}

// Read returns a reader that begins with a group, and fetches one at a time until [Reader.SetFetches] is called. It
// has no end: each number that cannot be had is a gap. Unless that is declared unused, the caller then goes on at
// [Shared.First] or stops. stall is that of [Policy]. If only has numbers, in ascending order, all others count as
// declared unused, and the last gap ends with [NoEnd].
func (s *Shared) Read(from uint64, only []uint64, priority uint8, stall time.Duration) *Reader {
	policy := Policy{Grace: s.deadline, Stall: stall, Fetches: 1, Retries: 1}
	r := newReader(Options{Policy: policy, FetchPriority: priority})
	r.track, r.supply = s.track, &byNumber{shared: s, reader: r, only: only}
	r.queue.Expect(time.Now(), from)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readers[r] = struct{}{}
	return r
}

// byNumber supplies a reader of a shared track.
type byNumber struct {
	shared  *Shared
	reader  *Reader
	only    []uint64 // see Read
	retried retry    // the last one
}

// NoEnd is above the number of any group.
const NoEnd = math.MaxInt64

// unused is the [sequence.Declarations] of the reader.
func (b *byNumber) unused(from uint64) (first, last uint64, ok bool) {
	if b.only == nil {
		return declarations{b.shared.track}.from(from)
	}
	i, listed := slices.BinarySearch(b.only, from)
	for ; listed; listed = i < len(b.only) && b.only[i] == from {
		i, from = i+1, from+1
	}
	if i == len(b.only) {
		return from, NoEnd, true
	}
	return from, b.only[i] - 1, true
}

// retry is a group that was fetched again because it is in the cache, and how many had arrived by then. One attempt for
// each arrival is enough: the cache may have the group without its first frames.
type retry struct{ group, arrivals uint64 }

func (b *byNumber) take(now time.Time, r *Reader) (over bool, err error) {
	s := b.shared
	s.mu.Lock()
	defer s.mu.Unlock()
	end := s.next
	if s.ended {
		end = NoEnd
	}
	if b.only != nil || s.track.HasUnused() {
		r.queue.Declare(b.unused)
	}
	r.queue.Extend(now, end, b.unused, b.fetchWait)
	group, lacking := r.queue.Lacking()
	switch {
	case !lacking:
	case b.retried != retry{group, s.arrivals} && s.Has(group):
		b.retried = retry{group, s.arrivals}
		r.queue.Retry()
	case !s.ended:
		r.queue.Postpone(s.overtaken.Awaits(group))
	}
	return false, nil
}

func (*byNumber) stale(*source) bool { return false }

func (*byNumber) outdated(*source) bool { return false }

func (b *byNumber) close() {
	b.shared.mu.Lock()
	defer b.shared.mu.Unlock()
	delete(b.shared.readers, b.reader)
}
