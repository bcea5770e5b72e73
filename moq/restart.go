package moq

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/moqmesh/moqmesh/internal/route"
)

// Publishers of one track have to agree on its objects. One that does not was restarted and counts from the beginning,
// or is another encoder. Its track cannot continue the old one, so the readers of that are ended, and subscribe again.

// maxGroupsBehind is how many groups one publisher of a track can be behind another when they are first compared.
const maxGroupsBehind = 2

// maxForeignLag takes its place for a foreign relay, which may be a longer way to a publisher of short groups.
const maxForeignLag = 64

// farBehind reports whether the feed's publishers, which have come to one group, cannot have the track that has come to
// another. A foreign relay has to be further behind than it has counted, or by more than maxForeignLag.
func (f *feed) farBehind(own, other uint64) bool {
	if route.IsForeign(f.relay) {
		return own+min(own+maxGroupsBehind, maxForeignLag) < other
	}
	return own+maxGroupsBehind < other
}

// judge looks at the number of a group that a feed brings. It returns false if the group is not wanted.
func (s *feedSet) judge(f *feed, sequence uint64) bool {
	switch {
	case f.reach.Set:
	case f.answered: // its source has not told where it is
		s.place(f, sequence)
	case s.shared && f.live() && !f.top.Set && s.outdated(f, sequence): // the group has overtaken that answer
		s.dismiss(f)
	}
	f.top = Limit{Set: true, V: max(f.top.V, sequence)}
	late := len(s.parallel) > 0 && sequence < s.t.start.gone && s.t.findLocked(sequence) == nil
	return !late && (!s.shared || f.live())
}

// independent reports whether other comes from another publisher than f, and it is known where that is.
func (f *feed) independent(other *feed) bool {
	return other != f && f.offered != 0 && other.offered != 0 && other.reach.Set && (f.local || other.relay != f.relay)
}

// newestGroup returns how far the feed's publishers are known to have come.
func (f *feed) newestGroup() uint64 { return max(f.reach.V, f.top.V) }

// replaces reports whether f is newer than old, and far behind a group of that.
func (f *feed) replaces(old *feed, sequence uint64) bool {
	return f.offered > old.offered && f.farBehind(f.newestGroup(), sequence)
}

// outdated reports whether a group of f shows that a newer publisher has restarted the track.
func (s *feedSet) outdated(f *feed, sequence uint64) bool {
	return slices.ContainsFunc(s.all(), func(other *feed) bool {
		return f.independent(other) && other.replaces(f, sequence)
	})
}

// place records the newest group of a feed's publisher when that is first known. If a newer publisher is far behind an
// older one, it counts from the beginning, and replaces that.
func (s *feedSet) place(f *feed, newest uint64) {
	first := !f.reach.Set
	f.reach = Limit{Set: true, V: newest}
	if !first || !s.shared || !f.live() {
		return
	}
	t := s.t
	for _, other := range s.all() {
		switch {
		case !f.independent(other):
		case other.replaces(f, newest):
			if f.top.Set {
				t.restartLocked(other)
			} else {
				s.dismiss(f)
			}
			return
		case other.offered < f.offered && (len(t.groups) == 0 || newest < t.groups[0].Sequence) &&
			(f.farBehind(newest, other.newestGroup()) || newest < t.start.gone):
			t.restartLocked(f)
			return
		}
	}
}

// judgeDatagramLocked compares the first datagram of a feed with the track. It returns false if d is not wanted.
func (t *Track) judgeDatagramLocked(f *feed, d Datagram) bool {
	first := !f.sampled
	f.sampled = true
	if !t.feeds.shared {
		return true
	}
	if first && f.live() && d.Object != nil && d.Object.Status == StatusNormal && t.contradictsLocked(f, d) {
		t.settleConflictLocked(f)
	}
	return f.live()
}

// contradictsLocked reports whether a datagram differs from the track's copy, or shows that its publisher counts anew.
func (t *Track) contradictsLocked(f *feed, d Datagram) bool {
	if g := t.findLocked(d.Sequence); g != nil && g.set != nil {
		ref, found := g.set.find(d.Object.ID)
		return found && ref.whole() && !ref.equals(d.Payload)
	}
	ring, other := t.datagrams.ring, t.datagrams.from
	if i := slices.IndexFunc(ring, d.sameObject); i >= 0 {
		return !bytes.Equal(ring[i].Payload, d.Payload)
	}
	if len(t.groups) > 0 || len(ring) == 0 || other.offered >= f.offered || !f.local && other.relay == f.relay {
		return false
	}
	bySequence := func(a, b Datagram) int { return cmp.Compare(a.Sequence, b.Sequence) }
	oldest, newest := slices.MinFunc(ring, bySequence).Sequence, slices.MaxFunc(ring, bySequence).Sequence
	// Groups of one datagram are short, so a publisher that has come some way can be many of them behind another.
	return d.Sequence < oldest && newest-d.Sequence > min(d.Sequence+maxGroupsBehind, maxDatagrams)
}

// restartLocked empties the track for the objects of f, and ends its readers and its other feeds.
func (t *Track) restartLocked(f *feed) {
	for _, batch := range slices.Concat(t.viewers.batches, t.relays.batches) {
		for _, s := range batch.subs {
			s.mu.Lock()
			s.err, s.floor, s.datagramsSeen = ErrRestarted, math.MaxUint64, math.MaxUint64
			s.mu.Unlock()
		}
	}
	for _, old := range t.feeds.all() {
		if old != f {
			t.feeds.dismiss(old)
		}
	}
	t.endLifetimeLocked(ErrRestarted)
	t.dropGroupsLocked(ErrUnroutable)
	t.datagrams.forget()
	t.omissions = nil
	t.forgetUnusedLocked()
	t.start, t.reported, t.reached, t.dated = origins{}, largestObject{}, 0, groupDate{}
	t.ended, t.endMarked, t.unread = false, false, true
	if f.info != nil {
		t.info, t.properties = f.info, f.properties
	}
	f.tookOver, f.resume = f.local, nil
	f.signal()
	t.notifyLocked()
}

// Lifetime returns a context that ends when the track's group numbers may begin to stand for another publisher's
// objects. Its cause is an ErrUnroutable.
func (t *Track) Lifetime() context.Context {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.lifetime == nil {
		t.lifetime, t.endLifetime = context.WithCancelCause(context.Background())
	}
	if errors.Is(t.err, ErrUnroutable) {
		t.endLifetime(t.err)
	}
	return t.lifetime
}

func (t *Track) endLifetimeLocked(cause error) {
	if t.lifetime != nil {
		t.endLifetime(cause)
		t.lifetime, t.endLifetime = nil, nil
	}
}

// followRestartLocked is for a feed that ends because its relay has restarted the track. Unless a newer publisher
// continues it, the track has to end here too, which the result says. It needs Broadcast.mu too.
func (t *Track) followRestartLocked(f *feed) (over bool) {
	for _, p := range t.b.publishers {
		if since, ok := p.offers(t.key); ok && p.relay == f.relay { // the newcomer can be at the same relay
			f.offered = max(f.offered, since)
		}
	}
	newest := f
	for _, other := range t.feeds.all() {
		if other.answered && other.offered > newest.offered {
			newest = other
		}
	}
	switch {
	case newest == f:
		return true
	case f.top.Set || f.sampled: // it has agreed with the track, so that is the former one
		t.restartLocked(newest)
	default:
		t.feeds.dismiss(f)
	}
	return false
}

// dismiss ends a feed whose objects are not those of the track.
func (s *feedSet) dismiss(f *feed) {
	s.departed[feeder{f.source, f.relay}] = departure{err: ErrUnroutable, since: f.offered, replaced: true}
	s.remove(f)
}

// settleConflictLocked decides between a feed and a track that it disagrees with. The newer publisher
// wins.
func (t *Track) settleConflictLocked(f *feed) (won bool) {
	newer := func(other *feed) bool { return other.answered && other.offered > f.offered }
	if slices.ContainsFunc(t.feeds.all(), newer) {
		t.feeds.dismiss(f)
		return false
	}
	t.restartLocked(f)
	return true
}

// TookOver reports whether the writer's publisher has replaced the track of another one, with which it disagreed.
func (w *TrackWriter) TookOver() bool {
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	return w.feed.tookOver
}

// heldObject is the first object of a feed, while it is compared with the copy that the track has.
type heldObject struct {
	Object
	timestamp uint64
	payload   []byte
}

// holdLocked reports whether it has begun to collect an object for comparison.
func (w *GroupWriter) holdLocked(timestamp, size uint64, o Object) bool {
	f := w.feed
	if f == nil || f.compared {
		return false
	}
	f.compared = true
	if feeds := &w.g.track.feeds; !feeds.shared || !f.live() || !feeds.besides(f) || size == 0 || size > MaxFrame {
		return false
	}
	if ref, found := w.g.set.find(o.ID); !found || !ref.whole() {
		return false
	}
	w.held, w.left = &heldObject{Object: o, timestamp: timestamp}, size
	return true
}

// compareLocked is writeLocked for a held object. Once that is whole, it is compared and then written as usual.
func (w *GroupWriter) compareLocked(p []byte) error {
	held, t := w.held, w.g.track
	held.payload = append(held.payload, p...)
	if w.left > 0 {
		return nil
	}
	w.held = nil
	if ref, found := w.g.set.find(held.ID); found && ref.whole() && w.feed.live() && !ref.equals(held.payload) {
		if !t.settleConflictLocked(w.feed) {
			return ErrMalformed
		}
		g, err := (&TrackWriter{t, w.feed}).objectGroupLocked(w.g.Sequence, w.g.set.clock)
		if err != nil {
			return err
		}
		w.g = g
	}
	if err := w.beginObjectLocked(held.timestamp, uint64(len(held.payload)), held.Object); err != nil {
		return err
	}
	return w.writeLocked(held.payload)
}

// equals reports whether a whole object has a payload.
func (r objectRef) equals(payload []byte) bool {
	for piece := range r.payload {
		rest, same := bytes.CutPrefix(payload, piece)
		if !same {
			return false
		}
		payload = rest
	}
	return len(payload) == 0
}
