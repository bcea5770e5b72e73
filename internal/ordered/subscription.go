package ordered

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/ordered/sequence"
	"github.com/moqmesh/moqmesh/moq"
)

// subscription supplies a reader from a subscription of its own.
type subscription struct {
	sub     *moq.Subscription
	wanted  moq.SubscribeOptions
	owed    bool           // the caller has named the first group
	skipped moq.Amount     // as of the last call of take
	earlier *earlierGroups // nil until the search for them has begun; see Options.FetchEarlier
}

// Subscribe returns a reader of a new subscription. The caller closes it.
func Subscribe(b *moq.Broadcast, key moq.TrackKey, wanted moq.SubscribeOptions, opts Options) (*Reader, error) {
	r := newReader(opts)
	sub, err := b.Subscribe(key, wanted, r.wake)
	if err != nil {
		return nil, err
	}
	// A relayed reader names a start only to limit what is sent, and knows itself what it lacks.
	s := &subscription{sub: sub, wanted: wanted, owed: wanted.Start.Kind == moq.StartAt && !wanted.Relayed}
	if s.owed {
		r.queue.SkipFrames(wanted.Start.Group, int(min(wanted.Start.Frame, moq.MaxFrames)))
		r.queue.Expect(time.Now(), max(wanted.Start.Group, opts.Floor))
	}
	r.track, r.supply = sub.Track(), s
	return r, nil
}

func (s *subscription) close() {
	if s.earlier != nil {
		s.earlier.cancel()
	}
	s.sub.Close()
}

func (s *subscription) stale(src *source) bool {
	return src.datagram == nil && s.sub.Stale(&src.cursor)
}

func (s *subscription) outdated(src *source) bool { return s.sub.Outdated(&src.cursor) }

func (s *subscription) take(now time.Time, r *Reader) (over bool, err error) {
	s.takeGroups(now, r)
	declareUnused(r.queue, r.track)
	s.noteSkipped(now, r)
	if !r.opts.Prompt && (r.opts.Unordered || !r.queue.Begun()) {
		s.noteStart(now, r)
	}
	searching := r.opts.FetchEarlier && s.takeEarlier(now, r)
	end, _, complete, err := s.sub.End()
	if complete {
		s.takeGroups(now, r) // datagrams may have come meanwhile
		if s.wanted.End.Set && s.wanted.End.V < end {
			end = s.wanted.End.V + 1
		}
		r.queue.End(now, end)
	}
	declareUnused(r.queue, r.track) // the start and the end can have added holes
	return complete && !searching, err
}

// declareUnused tells a queue which of its holes the publisher has declared unused.
func declareUnused[T any](q *sequence.Queue[T], t *moq.Track) {
	if t.HasUnused() {
		q.Declare(declarations{t}.from)
	}
}

// declarations adapts a track to [sequence.Declarations].
type declarations struct{ *moq.Track }

func (d declarations) from(number uint64) (first, last uint64, ok bool) {
	r, ok := d.Unused(number)
	return r.First, r.Last, ok
}

func (s *subscription) takeGroups(now time.Time, r *Reader) {
	for g, ok := s.sub.Next(); ok; g, ok = s.sub.Next() {
		r.arrive(now, g.Sequence(), newSource(g))
		if s.wanted.Start.Kind == moq.StartFresh && g.Sequence() >= r.opts.Floor {
			r.queue.Want(g.Sequence())
		}
	}
	for r.opts.Datagrams {
		d, ok := s.sub.NextDatagram()
		if !ok {
			return
		}
		r.arrive(now, d.Sequence, &source{datagram: &moq.Frame{Timestamp: d.Timestamp, Payload: d.Payload}})
	}
}

// noteSkipped tells the queue of groups that have expired, or left the cache, before the reader came to them.
func (s *subscription) noteSkipped(now time.Time, r *Reader) {
	before := s.skipped
	s.skipped = s.sub.Skipped()
	if r.opts.Unordered && r.opts.Fetches > 0 { // they hold nothing up, and the publisher may still have them
		return
	}
	groups := s.skipped.Groups - before.Groups
	if groups == 0 || !r.queue.Begun() {
		return
	}
	last, ok := r.queue.LowestHole()
	if !ok {
		return
	}
	// The count can be of any groups, such as old ones that a relay loads for others. So the hole has expired only if
	// the track has its last group, and the subscription does not serve that.
	expired := s.skipped.Frames > before.Frames && len(r.track.Sequences(last, last)) > 0
	s.takeGroups(now, r) // it may have arrived just now
	r.queue.Skipped(last, groups, expired)
}

// noteStart tells the queue which groups may still come below the lowest that has arrived.
func (s *subscription) noteStart(now time.Time, r *Reader) {
	if r.queue.Len() == 0 {
		return
	}
	deadline, grace := r.opts.Deadline, r.opts.Grace
	switch first, stated, ok := s.sub.First(); {
	case s.owed && ok && s.wanted.Start.Group < first: // a relay may have to fetch it
		r.queue.AwaitFirst(grace, 0)
	case s.owed:
		r.queue.AwaitFirst(deadline, 0)
	case ok && stated:
		if first > 0 && !r.opts.Unordered {
			r.queue.Forget(0, first-1) // the start that was stated before has expired
		}
		r.queue.Expect(now, max(first, r.opts.Floor))
		r.queue.AwaitFirst(deadline, 0)
	case ok: // the first group that comes may well be the first of all
		r.queue.AwaitFirst(grace, grace)
	default:
		r.queue.AwaitFirst(deadline, deadline)
	}
}
