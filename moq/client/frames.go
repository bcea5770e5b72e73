package client

import (
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// Frame is a frame of a track, and where it stands there.
type Frame struct {
	moq.Frame
	Timescale uint64 // units of the timestamp in a second
	Group     uint64 // number of its group within the track
	Index     int    // within the group
}

// Frames subscribes to a track of b and yields each frame once, in order, until the track ends, followed by the error
// if it ended early. It waits up to 3 s for groups that arrive out of order, and skips those that are too old or
// arrive after a later one has begun. Of a replay it reads every group from opts.Start on, if that names one, as fast
// as the caller takes them.
func Frames(ctx context.Context, b *moq.Broadcast, key moq.TrackKey, opts moq.SubscribeOptions) iter.Seq2[Frame, error] {
	return func(yield func(Frame, error) bool) {
		var reached framePosition
		err := read(ctx, b, key, opts, false, func(f Frame) error {
			if reached.advance(f) && !yield(f, nil) {
				return errEnough
			}
			return nil
		})
		if err != nil && !errors.Is(err, errEnough) {
			yield(Frame{}, err)
		}
	}
}

// framePosition is how far one subscription has got.
type framePosition struct {
	group uint64
	next  int
}

// advance moves past a frame. It returns false if the subscription has brought that frame before, because its group
// was reset and is being sent again.
func (p *framePosition) advance(f Frame) bool {
	if f.Group == p.group && f.Index < p.next {
		return false
	}
	p.group, p.next = f.Group, f.Index+1
	return true
}

// errEnough ends a subscription whose reader has what it wanted.
var errEnough = errors.New("enough frames")

// reading hands the frames of a subscription on, group after group, by number. It waits
// for a group to be complete before the next, unless the group gets stale, and for those
// that others have overtaken.
type reading struct {
	sub        *moq.Subscription
	wakec      chan struct{}
	gapTimeout time.Duration // how long to wait for a missing group
	from       moq.Start     // what is asked for

	unordered bool // hand each frame on at once
	timescale uint64
	open      []*assembly // the one under way, then by number
	frame     func(Frame) error

	begun  bool   // a group has been handed on
	next   uint64 // the number after the highest of those
	sparse bool   // the number before that was waited for in vain: the publisher leaves some out

	delivered uint64 // group of the last frame that was delivered in order; lower ones are too late
}

// assembly puts the frames of one group together.
type assembly struct {
	moq.GroupReader
	since time.Time // when it was found
	got   Frame
	size  uint64 // of the frame under way
	begun bool   // its turn has come
}

const (
	// reorderWait is how long a group may take to come after those that have overtaken it:
	// what is lost at the beginning of a connection is repeated after a second, then two.
	reorderWait = 3 * time.Second
	// firstGroupWait is the same for a group of which nobody has said that there is one: the
	// first that comes may well be the first of all.
	firstGroupWait = time.Second
)

// read subscribes to a track of b and hands each frame to frame, until the track
// ends, frame fails or ctx ends.
func read(ctx context.Context, b *moq.Broadcast, key moq.TrackKey, opts moq.SubscribeOptions, unordered bool,
	frame func(Frame) error) error {
	if opts.Start.Kind == moq.StartAt && b.IsReplay() {
		return readReplay(ctx, b, key, opts, frame)
	}
	r := &reading{wakec: make(chan struct{}, 1), gapTimeout: min(opts.MaxAge, reorderWait), from: opts.Start, unordered: unordered, frame: frame}
	var err error
	if r.sub, err = b.Subscribe(key, opts, r.wake); err != nil {
		return err
	}
	defer r.sub.Close()
	info, err := r.sub.Track().Info(ctx)
	if err != nil {
		return err
	}
	r.timescale = info.Timescale
	for {
		wait, err := r.advance(time.Now())
		if err != nil {
			return err
		}
		if _, _, complete, err := r.sub.End(); err != nil || complete && len(r.open) == 0 {
			return err
		}
		var late <-chan time.Time
		if wait > 0 {
			late = time.After(wait)
		}
		select {
		case <-r.wakec:
		case <-late:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (r *reading) wake() {
	select {
	case r.wakec <- struct{}{}:
	default:
	}
}

// advance hands on all whose turn has come. wait: it has more to do after that time, if
// nothing happens before; 0 = never.
func (r *reading) advance(now time.Time) (wait time.Duration, err error) {
	for g, ok := r.sub.Next(); ok; g, ok = r.sub.Next() {
		if g.Sequence() < r.delivered {
			continue
		}
		r.insert(&assembly{GroupReader: g, since: now, got: Frame{Timescale: r.timescale, Group: g.Sequence()}})
	}
	if r.unordered {
		return 0, r.mix()
	}
	_, _, complete, _ := r.sub.End()
	for len(r.open) > 0 {
		a := r.open[0]
		if !a.begun && !complete {
			if wait = r.wait(a, now); wait > 0 {
				return wait, nil
			}
		}
		r.reach(a.got.Group)
		over, err := a.read(r.frame)
		if err != nil {
			return 0, err
		}
		if a.begun {
			r.delivered = a.got.Group
		}
		if !over && !(len(r.open) > 1 && r.sub.Stale(&a.GroupReader)) {
			return 0, nil
		}
		r.open = slices.Delete(r.open, 0, 1)
	}
	return 0, nil
}

// mix hands on all frames that are there.
func (r *reading) mix() (err error) {
	r.open = slices.DeleteFunc(r.open, func(a *assembly) (over bool) {
		if err == nil {
			over, err = a.read(r.frame)
		}
		return over
	})
	return err
}

// wait is how long a, the lowest group that is here, has to wait for lower ones.
func (r *reading) wait(a *assembly, now time.Time) time.Duration {
	expected, gapTimeout := r.next, r.gapTimeout
	if !r.begun {
		first, stated, ok := r.sub.First()
		switch {
		case ok && r.from.Kind == moq.StartAt && r.from.Group < first: // a relay may have to fetch it
			expected, gapTimeout = r.from.Group, min(gapTimeout, firstGroupWait)
		case ok && stated:
			expected = first
		case ok:
			gapTimeout = min(gapTimeout, firstGroupWait)
		}
	}
	if a.got.Group <= expected || r.sparse || r.sub.Stale(&a.GroupReader) {
		return 0
	}
	return gapTimeout - now.Sub(a.since)
}

// reach takes note that the turn of a group has come.
func (r *reading) reach(group uint64) {
	if group >= r.next {
		r.sparse = r.begun && group > r.next
		r.begun, r.next = true, group+1
	}
}

// insert puts a group in the order of numbers, but behind the one under way.
func (r *reading) insert(a *assembly) {
	at := len(r.open)
	for at > 0 && r.open[at-1].got.Group > a.got.Group && !r.open[at-1].begun {
		at--
	}
	r.open = slices.Insert(r.open, at, a)
}

// read hands on the whole frames that are there; over says that no more will come.
func (a *assembly) read(frame func(Frame) error) (over bool, err error) {
	for {
		p, state, ok, _ := a.Next()
		if !ok {
			return state != moq.Open, nil
		}
		if p.Start {
			a.got.Index, a.got.Timestamp, a.got.Payload, a.size = p.Index, p.Timestamp, nil, p.Size
		}
		a.got.Payload = append(a.got.Payload, p.Payload...)
		if uint64(len(a.got.Payload)) < a.size {
			continue
		}
		a.begun = true
		if err := frame(a.got); err != nil {
			return false, err
		}
	}
}
