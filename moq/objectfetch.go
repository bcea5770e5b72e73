package moq

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// confirmWait is how long a fetch waits for the source to say what a gap in a cached group stands for.
const confirmWait = 2 * time.Second

// errLost ends a fetch at objects that are missing, or may be. ErrNotFound would say that they do not exist.
var errLost = fmt.Errorf("objects are missing: %w", ErrEvicted)

// ObjectFetch reads a range of one group in the order of the object ids. Its parts have an Object, unless the group
// consists of plain frames.
//
// A fetch may leave out only objects that do not exist. So at a gap in a cached group it continues from the source. If
// that cannot help, it fails there.
type ObjectFetch struct {
	cached   *Fetched // a group with an objectSet; nil if there is none
	sequence *Fetched // a group that is in order, read in its place; nil if there is none
	next     uint64   // lowest id that is still wanted
	last     uint64
	priority uint8

	asked bool     // the source has been asked about a gap
	ended bool     // and has sent all that it had
	lost  bool     // or has said that objects are missing
	left  uint64   // payload of the current object that has not been returned
	rest  [][]byte // that payload, if it is from the cached group
}

// FetchObjects is Fetch for the objects from first to last. The caller closes the result.
func (t *Track) FetchObjects(ctx context.Context, sequence, first, last uint64, priority uint8) (*ObjectFetch, error) {
	f, err := t.fetch(ctx, sequence, 0, priority, true)
	if err != nil {
		return nil, err
	}
	if f.f != nil {
		f = t.preferLive(ctx, f)
	}
	o := &ObjectFetch{next: first, last: last, priority: priority}
	if f.g.set != nil {
		o.cached = f
	} else {
		o.sequence = f
	}
	return o, nil
}

// preferLive waits for the source's answer, and returns the live group instead if that arrives first. Some publishers
// answer no FETCH, but begin each subscription with their newest group.
func (t *Track) preferLive(ctx context.Context, f *Fetched) *Fetched {
	_ = t.wait(ctx, func() bool { // the reader's next wait ends with ctx, too
		return f.g.snapshot() != &emptyGroup || t.findLocked(f.Sequence()) != nil
	})
	if len(f.g.snapshot().frames) > 0 {
		return f
	}
	live := t.cached(f.Sequence(), 0, true)
	if live == nil {
		return f
	}
	f.Close()
	return live
}

// Next is like [GroupReader.Next], but reports Done only without a part.
func (f *ObjectFetch) Next() (p Part, state State, ok bool, err error) {
	switch {
	case f.left == 0 && f.next > f.last:
		return p, Done, false, nil
	case f.sequence == nil:
		p, state, ok, err = f.nextCached()
	default:
		p, state, ok, err = f.nextInSequence()
	}
	if p.Start {
		f.next, f.left = p.ID()+1, p.Size
	}
	f.left -= uint64(len(p.Payload))
	return p, state, ok, err
}

func (f *ObjectFetch) nextInSequence() (Part, State, bool, error) {
	for {
		p, state, ok, err := f.sequence.Next()
		switch {
		case !ok && state == Done && f.cached != nil && f.sequence.f.growing: // more may have arrived since
			f.sequence.Close()
			f.sequence, f.ended = nil, true
			return f.nextCached()
		case !ok:
			return Part{}, state, false, err
		case p.Start && p.ID() > f.last:
			f.next = p.ID()
			return Part{}, Done, false, nil
		case f.left > 0 || p.Start && p.ID() >= f.next:
			return p, Open, true, nil
		}
	}
}

func (f *ObjectFetch) nextCached() (p Part, _ State, ok bool, err error) {
	if len(f.rest) == 0 {
		f.cached.t.mu.Lock()
		defer f.cached.t.mu.Unlock()
		ref, step, err := f.stepLocked()
		switch {
		case err != nil:
			return p, Aborted, false, err
		case step == fetchDone:
			return p, Done, false, nil
		case step != fetchObject:
			return p, Open, false, nil
		}
		p = Part{Start: true, Timestamp: ref.mark().timestamp, Size: uint64(ref.mark().size), Object: ref.object()}
		f.rest = slices.Collect(ref.payload)
	}
	if len(f.rest) > 0 {
		p.Payload, f.rest = f.rest[0], f.rest[1:]
	}
	return p, Open, true, nil
}

// fetchStep is what a fetch does next in a cached group.
type fetchStep uint8

const (
	fetchObject fetchStep = iota
	fetchWait
	fetchAsk
	fetchDone
)

func (f *ObjectFetch) stepLocked() (ref objectRef, _ fetchStep, _ error) {
	g, s := f.cached.g, f.cached.g.set
	for g.err == nil {
		i := s.search(f.next)
		found := i < len(s.index)
		if found {
			ref = s.index[i]
		}
		// Unless a group has one stream, nothing but a mark says that its last objects have arrived.
		unmarked := !f.ended && (s.damaged || g.finished && g.track.layered)
		gap := found && !s.follows(ref.object(), f.next) || !found && (s.end.Set || unmarked)
		switch {
		case f.next > f.last, !found && s.end.Set && f.next >= s.end.V:
			return ref, fetchDone, nil
		case (gap || !found) && f.next >= s.next && !g.finished && (found || !s.idle()):
			return ref, fetchWait, nil // the merge still expects objects here
		case gap && !f.asked && !g.backfill:
			return ref, fetchAsk, nil
		case gap && (s.damaged || f.lost || i == 0 && (s.joined || g.track.reported.within(g.Sequence, f.next, ref.id))):
			return ref, fetchDone, errLost
		case s.mayBring(f.next, ref, found):
			return ref, fetchWait, nil
		case gap:
			return ref, fetchDone, errLost
		case !found || ref.id > f.last:
			return ref, fetchDone, nil
		case !ref.whole():
			return ref, fetchWait, nil
		case ref.object().Status == StatusNormal:
			return ref, fetchObject, nil
		}
		f.next = ref.id + 1
	}
	return ref, fetchDone, g.err
}

// mayBring reports whether an open subgroup can still bring an object from the id next on, and before ref if there is one.
func (s *objectSet) mayBring(next uint64, ref objectRef, found bool) bool {
	return (!found || !s.follows(ref.object(), next)) && slices.ContainsFunc(s.open, func(sub *Group) bool {
		return !found || len(sub.objects) == 0 || sub.objects[len(sub.objects)-1].ID < ref.id
	})
}

// Wait blocks until there may be something new to read. It returns the error that ends the fetch, if there is one.
func (f *ObjectFetch) Wait(ctx context.Context) (err error) {
	if f.sequence != nil {
		if err := f.sequence.Wait(ctx); err != nil {
			return err
		}
		return f.sequence.Err()
	}
	var step fetchStep
	if err := f.cached.t.wait(ctx, func() bool {
		_, step, err = f.stepLocked()
		return step != fetchWait
	}); err != nil {
		return err
	}
	if step != fetchAsk {
		return err
	}
	f.ask(ctx)
	return f.Wait(ctx)
}

// ask continues from the source, if that has the group.
func (f *ObjectFetch) ask(ctx context.Context) {
	f.asked = true
	g := f.cached.g
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	g.set.clock.AfterFunc(confirmWait, cancel)
	switch fetched, _ := g.track.fetchFromSource(g.Sequence, 0, f.priority); {
	case fetched == nil:
	case fetched.g.set == nil && fetched.Wait(ctx) == nil && len(fetched.g.snapshot().objects) > 0:
		f.sequence = fetched
	default:
		f.lost = errors.Is(fetched.Err(), ErrEvicted) || errors.Is(fetched.Err(), ErrExpired)
		fetched.Close()
	}
}

// Close releases the group.
func (f *ObjectFetch) Close() {
	for _, fetched := range []*Fetched{f.sequence, f.cached} {
		if fetched != nil {
			fetched.Close()
		}
	}
}
