package fetchrange

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
)

const (
	// lookAhead is how many groups are requested in advance from a source that takes no ranges.
	lookAhead = 16
	// maxAbsent is how many groups in a row such a source can lack before the fetch fails.
	maxAbsent = 1024
)

// sendRange sends the range of a track: cached groups from there, and everything from the first missing group to the
// last from the source.
func (f *Fetch) sendRange(ctx context.Context) error {
	if f.single() {
		return f.sendGroup(ctx, f.From.Group)
	}
	if _, local := f.track.Source(); local {
		return f.sendLocal(ctx)
	}
	group, last := f.ends()
	for {
		var err error
		if f.track.Has(group) {
			err = f.sendGroup(ctx, group)
		} else if unused := f.unusedFrom(group); unused > 0 {
			group = f.after(group, min(unused-1, max(group, last)-min(group, last)))
		} else {
			missing := f.Within(group, f.lastMissing(group, last))
			_, group = missing.ends()
			err = f.sendMissing(ctx, missing)
		}
		if err != nil || group == last {
			return err
		}
		group = f.after(group, 1)
	}
}

// unusedFrom returns how many numbers from a group on are known to be unused, in the order of the request.
func (f *Fetch) unusedFrom(group uint64) uint64 {
	switch r, ok := f.track.UnusedAt(group); {
	case !ok:
		return 0
	case f.Backward:
		return group - r.First + 1
	default:
		return r.Last - group + 1
	}
}

// lastMissing returns the last group up to last that is not cached; first is one of them.
func (f *Fetch) lastMissing(first, last uint64) uint64 {
	for last != first && f.track.Has(last) {
		if f.Backward {
			last++
		} else {
			last--
		}
	}
	return last
}

// sendLocal sends the range of a track that this process publishes.
func (f *Fetch) sendLocal(ctx context.Context) error {
	groups := f.track.Sequences(f.From.Group, f.To.Group)
	if f.Backward {
		slices.Reverse(groups)
	}
	for _, group := range groups {
		if err := f.sendGroup(ctx, group); err != nil {
			return err
		}
	}
	return nil
}

func (f *Fetch) sendMissing(ctx context.Context, r Request) error {
	source, _ := f.track.Source()
	if err := f.pass(ctx, source, r); !errors.Is(err, ErrUnsupported) {
		return err
	}
	return f.sendOneByOne(ctx, r)
}

// sendOneByOne requests each group of a range. A group that the source says it does not have does not exist.
func (f *Fetch) sendOneByOne(ctx context.Context, r Request) error {
	var ahead []*moq.Fetched // the next groups
	defer func() {
		for _, g := range ahead {
			g.Close()
		}
	}()
	first, _ := r.ends()
	count := r.To.Group - r.From.Group + 1
	for n, absent := uint64(0), 0; ; { // n numbers have been requested, or are unused
		for len(ahead) < lookAhead && n < count {
			if unused := f.unusedFrom(r.after(first, n)); unused > 0 {
				n += unused
				continue
			}
			g, err := f.request(ctx, r.after(first, n))
			if err != nil {
				return err
			}
			ahead, n = append(ahead, g), n+1
		}
		if len(ahead) == 0 {
			return nil
		}
		next := ahead[0]
		err := next.Err()
		if err == nil || errors.Is(err, moq.ErrExpired) {
			err = f.sendGroup(ctx, next.Sequence())
		}
		next.Close()
		ahead = ahead[1:]
		switch {
		case err == nil:
			absent = 0
		case !errors.Is(err, moq.ErrNotFound) && !errors.Is(err, ErrInvalid):
			return err
		case absent == maxAbsent, f.track.Err() != nil: // a track that has failed finds no group, without asking
			return ErrUnknown
		default:
			absent++
		}
	}
}

// request starts to fetch a group.
func (f *Fetch) request(ctx context.Context, group uint64) (g *moq.Fetched, err error) {
	err = f.await(ctx, func(ctx context.Context) error {
		g, err = f.track.Fetch(ctx, group, 0, f.Priority)
		return err
	})
	if errors.Is(err, moq.ErrNotFound) { // the source cannot fetch, so nobody has said that the group does not exist
		return nil, ErrUnknown
	}
	return g, err
}

// groupReader reads one group, like [moq.ObjectFetch].
type groupReader interface {
	Next() (p moq.Part, state moq.State, ok bool, err error)
	Wait(ctx context.Context) error
	Close()
}

// frames reads it as plain frames.
type frames struct{ *moq.Fetched }

func (f frames) Next() (p moq.Part, state moq.State, ok bool, err error) {
	p, state, ok, err = f.Fetched.Next()
	p.Object = nil
	return p, state, ok, err
}

func (f frames) Wait(ctx context.Context) error { return cmp.Or(f.Fetched.Wait(ctx), f.Err()) }

// open returns the wanted part of a group or starts to fetch it, and waits until it is known to exist.
func (f *Fetch) open(ctx context.Context, r Request) (g groupReader, err error) {
	if f.track.HasObjects() && !f.Frames {
		g, err = f.track.FetchObjects(ctx, r.From.Group, r.From.ID, r.To.ID, f.Priority)
	} else {
		var plain frames
		plain.Fetched, err = f.track.Fetch(ctx, r.From.Group, r.From.ID, f.Priority)
		g = plain
	}
	if err != nil {
		return nil, err
	}
	if err := g.Wait(ctx); err != nil {
		g.Close()
		return nil, err
	}
	return g, nil
}

// sendGroup sends the wanted part of a group through the cache, so that fetches of the same group share one request.
func (f *Fetch) sendGroup(ctx context.Context, group uint64) error {
	r := f.Within(group, group)
	if f.patience() == 0 && !f.track.Has(group) {
		return moq.ErrTimeout
	}
	var g groupReader
	err := f.await(ctx, func(ctx context.Context) (err error) {
		g, err = f.open(ctx, r)
		return err
	})
	if err != nil {
		return f.bypassCache(ctx, r, position{next: r.From.ID}, err)
	}
	defer g.Close()
	at, err := f.copy(ctx, r, g)
	err = f.bypassCache(ctx, r, at, err)
	if errors.Is(err, moq.ErrNotFound) || errors.Is(err, ErrInvalid) || errors.Is(err, ErrUnsupported) {
		return ErrUnknown // the group has begun, so it exists
	}
	return err
}

// bypassCache requests the rest of a group from the source if err says that the cache cannot keep it: the group is too
// large, or has expired before a slow viewer has read it. Otherwise it returns err, which can be nil.
func (f *Fetch) bypassCache(ctx context.Context, r Request, at position, err error) error {
	if !errors.Is(err, moq.ErrExpired) && !errors.Is(err, moq.ErrGroupTooLarge) {
		return err
	}
	if passed := f.passRest(ctx, r, at); !errors.Is(passed, ErrUnsupported) {
		return passed
	}
	return err
}

// passRest sends what follows a position in a group from the source, even if that is in the middle of an object.
func (f *Fetch) passRest(ctx context.Context, r Request, at position) error {
	source, _ := f.track.Source()
	if at.left == 0 {
		r.From.ID = at.next
		return f.pass(ctx, source, r)
	}
	r.From.ID = at.next - 1
	rest := &resumed{Sink: f.Sink, at: at}
	f.Sink = rest
	defer func() { f.Sink = rest.Sink }()
	err := f.pass(ctx, source, r)
	if err == nil && !rest.found {
		return ErrUnknown
	}
	return err
}

// copy sends the objects of a group as they arrive, and returns how far it has come.
func (f *Fetch) copy(ctx context.Context, r Request, g groupReader) (position, error) {
	at := position{next: r.From.ID}
	if err := f.accept(Answer{}); err != nil {
		return at, err
	}
	for at.next <= r.To.ID || at.left > 0 {
		part, state, ok, err := g.Next()
		switch {
		case err != nil:
		case part.Start && f.replaced() != nil:
			err = f.replaced()
		case !ok && state == moq.Done, part.Start && part.ID() > r.To.ID:
			return at, nil
		case !ok:
			err = f.wait(ctx, g)
		case part.Start:
			at = position{next: part.ID() + 1, size: part.Size, left: part.Size}
			err = f.Sink.Begin(r.From.Group, f.headerOf(part))
		}
		if err == nil && len(part.Payload) > 0 {
			at.left -= uint64(len(part.Payload))
			err = f.Sink.Write(part.Payload)
		}
		if err != nil {
			return at, err
		}
	}
	return at, nil
}

// wait waits for more of a group. It may still be growing, so only FILL_TIMEOUT limits the time.
func (f *Fetch) wait(ctx context.Context, g groupReader) error {
	if err := f.Sink.Flush(); err != nil {
		return err
	}
	if f.Limited {
		return f.await(ctx, g.Wait)
	}
	return g.Wait(ctx)
}

func (f *Fetch) headerOf(p moq.Part) ingress.ObjectHeader {
	h := ingress.ObjectHeader{Timestamp: p.Timestamp, Size: p.Size}
	if p.Object != nil {
		h.Object = *p.Object
	} else {
		h.Object = moq.Object{ID: p.ID(), Stamped: true, Priority: f.priority}
	}
	return h
}

// ServeFrames answers with the frames of the groups that next returns, until it returns nil. It closes them.
func (f *Fetch) ServeFrames(ctx context.Context, t *moq.Track, next func() (*moq.Fetched, error)) error {
	err := f.describe(ctx, t)
	for err == nil {
		var g *moq.Fetched
		if g, err = next(); g == nil {
			break
		}
		_, err = f.copy(ctx, f.Within(g.Sequence(), g.Sequence()), frames{g})
		g.Close()
	}
	if err == nil && !f.accepted {
		return ErrInvalid
	}
	return f.finish(ctx, err)
}
