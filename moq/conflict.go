package moq

import (
	"bytes"
	"fmt"
	"slices"
)

// ErrConflict is an ErrMalformed: one subscription has brought two copies of an object that differ. MoQ Transport
// demands that the track ends (draft 23, 7.1).
var ErrConflict = fmt.Errorf("copies of an object differ: %w", ErrMalformed)

// CopyRules say how to compare the copies of an object that one subscription brings. Copies from different
// subscriptions never are an ErrConflict, since the publisher may have changed, or a route may have lost fields.
type CopyRules struct {
	// Relayed: the source is a relay, whose own routes may have lost a priority, properties or the form of a datagram.
	Relayed bool
	// Immutable returns the part of an object's properties that must not change. It must not be nil.
	Immutable func(properties []byte) []byte
}

// Subscribed reports that the objects from now on come from a new subscription. Without it there is no ErrConflict.
func (w *TrackWriter) Subscribed(rules CopyRules) {
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	w.feed.subscription = &rules
}

// Fetched reports that the objects of a writer from Subgroup come from a fetch, not from the subscription.
func (w *GroupWriter) Fetched() { w.stream.from = nil }

// Differed reports whether the writer has passed over a difference between one of its objects and an earlier copy.
func (w *GroupWriter) Differed() bool { return w.stream != nil && w.stream.differed }

// same reports whether two copies come from the same subscription. Both can be nil.
func (r *CopyRules) same(other *CopyRules) bool { return r != nil && r == other }

// conflict returns the error for a copy whose content differs from one that came from first.
func (r *CopyRules) conflict(first *CopyRules) error {
	if r.same(first) {
		return ErrConflict
	}
	return ErrMalformed
}

// strict reports whether any difference to a copy that came from first is an ErrConflict.
func (r *CopyRules) strict(first *CopyRules) bool { return r.same(first) && !r.Relayed }

// fieldsDiffer compares the fields of two copies, except their payload. r can be nil.
func (r *CopyRules) fieldsDiffer(a, b *Object) bool {
	return a.Priority != b.Priority || a.Datagram != b.Datagram || a.Subgroup != b.Subgroup ||
		r != nil && !bytes.Equal(r.Immutable(a.Properties), r.Immutable(b.Properties))
}

// compareFields compares an object on a stream with an earlier copy.
func (s *objectStream) compareFields(o, first *Object, from *CopyRules) error {
	if !s.from.fieldsDiffer(o, first) {
		return nil
	}
	if s.from.strict(from) {
		return ErrConflict
	}
	s.differed = true
	return nil
}

// checkHeaderLocked compares an object with the copy that the track has, if any, and prepares checkCopyLocked.
func (w *GroupWriter) checkHeaderLocked(o *Object, size uint64, ref objectRef, found bool) error {
	stream := w.stream
	stream.first = objectRef{}
	switch {
	case stream.head.Set || o.Status != StatusNormal:
		return nil
	case !found:
		if d, from, ok := w.g.track.datagrams.findWhole(w.g.Sequence, o.ID); ok {
			return stream.compareFields(o, d.Object, from)
		}
		return nil
	case ref.object().Status != StatusNormal, ref.in.sub.hidden && ref.in != w.g.set.datagrams: // or it was fetched
		return nil
	case uint64(ref.mark().size) != size:
		return stream.from.conflict(ref.from)
	case ref.whole():
		stream.first = ref
	}
	return stream.compareFields(o, ref.object(), ref.from)
}

// checkCopyLocked checks payload against an earlier copy, or against what another stream has stored of the same object,
// so that no object is made of two different copies. p comes before the w.left bytes that are still missing.
func (w *GroupWriter) checkCopyLocked(p []byte) error {
	set, ref := w.g.set, w.stream.first
	if ref.in == nil {
		ref = w.aheadLocked(len(p))
	}
	if ref.in == nil || w.g.track.cache.head > 0 || ref.has(int(ref.mark().size)-int(w.left)-len(p), p) {
		return nil
	}
	if i := set.search(ref.id); i < len(set.index) && set.index[i].in == w.stream.in {
		set.index[i] = ref // the copy that has begun to replace it does not stay
	}
	return w.stream.from.conflict(ref.from)
}

// aheadLocked returns the object that is being written, if another stream has stored some of the next n bytes.
func (w *GroupWriter) aheadLocked(n int) objectRef {
	in := w.stream.in
	if in == nil || in.endedLocked() {
		return objectRef{}
	}
	if data := in.storage(); w.at == len(data.frames) && data.pending >= w.left+uint64(n) {
		return objectRef{}
	}
	if ref, ok := w.g.set.find(w.stream.next - 1); ok && ref.in == in {
		return ref
	}
	return objectRef{}
}

// has reports whether p agrees with what is stored of the payload from an offset on.
func (r objectRef) has(offset int, p []byte) bool {
	skip := int(r.offset) + offset
	for _, chunk := range r.in.storage().chunks[r.chunk:] {
		from := min(skip, len(chunk))
		n := min(len(p), len(chunk)-from)
		if !bytes.Equal(p[:n], chunk[from:from+n]) {
			return false
		}
		if p, skip = p[n:], skip-from; len(p) == 0 {
			break
		}
	}
	return true
}

// checkDatagramLocked returns an ErrMalformed if the track has a copy of the datagram's object that differs.
func (t *Track) checkDatagramLocked(from *CopyRules, d Datagram) error {
	if d.Object.Status != StatusNormal {
		return nil
	}
	if first, origin, ok := t.datagrams.findWhole(d.Sequence, d.Object.ID); ok {
		return from.judge(origin, bytes.Equal(first.Payload, d.Payload), d.Object, first.Object)
	}
	g := t.findLocked(d.Sequence)
	if g == nil || g.set == nil {
		return nil
	}
	ref, found := g.set.find(d.Object.ID)
	if !found || ref.object().Status != StatusNormal {
		return nil
	}
	equal := int(ref.mark().size) == len(d.Payload) && (t.cache.head > 0 || ref.has(0, d.Payload))
	return from.judge(ref.from, equal, d.Object, ref.object())
}

// judge returns the error for a datagram whose first copy came from origin, or nil. equal: the payloads are.
func (r *CopyRules) judge(origin *CopyRules, equal bool, o, first *Object) error {
	switch {
	case equal && !r.fieldsDiffer(o, first):
		return nil
	case equal && !r.strict(origin):
		return ErrMalformed
	}
	return r.conflict(origin)
}

// findWhole returns an object that was a whole group, which only the ring has, and the subscription that brought it.
func (d *datagrams) findWhole(sequence, id uint64) (g Datagram, from *CopyRules, ok bool) {
	if id != 0 {
		return g, nil, false
	}
	i := slices.IndexFunc(d.ring, func(g Datagram) bool {
		return g.Sequence == sequence && g.Object != nil && g.Object.Status == StatusNormal && g.wholeGroup()
	})
	if i < 0 {
		return g, nil, false
	}
	return d.ring[i], d.origins[i], true
}
