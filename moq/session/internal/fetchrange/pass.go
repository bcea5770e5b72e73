package fetchrange

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// silentTimeouts is for how many times Timeout a source can send nothing after it has accepted a request.
const silentTimeouts = 3

// pass requests a range from a source, which can be nil, and sends its objects on. If the request has to be suspended
// because the viewer is slow, it requests the rest when the viewer has caught up.
func (f *Fetch) pass(ctx context.Context, source moq.Source, r Request) error {
	ranged, ok := source.(Source)
	if !ok || f.Frames {
		return ErrUnsupported
	}
	if f.patience() == 0 {
		return moq.ErrTimeout
	}
	keeper := keeper{track: f.track, lifetime: f.lifetime, window: ranged.Window()}
	defer keeper.drop()
	for todo, resumed := []Request{r}, false; len(todo) > 0; resumed = true {
		if resumed && f.publisherChanged != nil && f.publisherChanged() {
			return moq.ErrRestarted
		}
		rest, err := f.passOnce(ctx, ranged, todo[0], &keeper)
		if resumed && errors.Is(err, ErrUnsupported) { // the caller must not start again
			return ErrUnknown
		}
		if err != nil {
			return err
		}
		todo = append(rest, todo[1:]...)
	}
	return nil
}

// passOnce makes one request. It returns those for what is left, if it was suspended.
func (f *Fetch) passOnce(ctx context.Context, source Source, r Request, k *keeper) (rest []Request, err error) {
	ctx, cancel := context.WithCancel(ctx)
	r.Limited, r.FillTimeout = f.Limited, f.FillTimeout
	q := newQueue(ctx, r, source.Window())
	go func() { q.end(source.FetchRange(ctx, f.key, r, q)) }()
	defer func() {
		cancel()
		q.discard()
	}()
	k.request = r
	for answered := false; ; answered = true {
		e, err := f.next(ctx, q, answered)
		if err != nil {
			return nil, err
		}
		if err := f.replaced(); err != nil {
			return nil, err
		}
		switch e.kind {
		case entryAnswer:
			if f.endsEarly(r, e.answer) {
				return nil, ErrUnknown
			}
			err = f.accept(e.answer)
		case entryObject:
			k.begin(e.group, e.header)
			err = f.Sink.Begin(e.group, e.header)
		case entryPayload:
			k.write(e.payload)
			err = f.Sink.Write(e.payload)
		case entryEnd:
			if e.err == nil && len(e.rest) == 0 {
				k.endGroup()
			}
			return e.rest, e.err
		}
		if err != nil {
			return nil, err
		}
	}
}

// endsEarly reports whether an answer lacks groups that another publisher of the track may have.
func (f *Fetch) endsEarly(r Request, a Answer) bool {
	if f.track == nil || a.End.Group >= r.To.Group || !f.track.Shared() {
		return false
	}
	largest, _, known := f.track.LargestObject()
	return known && a.End.Group < largest
}

// next returns the next entry of a queue, and waits for the source if there is none.
func (f *Fetch) next(ctx context.Context, q *queue, answered bool) (e entry, err error) {
	if e, ok := q.take(); ok {
		return e, nil
	}
	if f.accepted {
		if err := f.Sink.Flush(); err != nil {
			return e, err
		}
	}
	if answered && !f.Limited {
		err = q.waitAtMost(ctx, silentTimeouts*f.Timeout)
	} else {
		err = f.await(ctx, q.wait)
	}
	if err != nil {
		return e, err
	}
	e, _ = q.take()
	return e, nil
}

func (q *queue) waitAtMost(ctx context.Context, d time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, d, moq.ErrTimeout)
	defer cancel()
	return q.wait(ctx)
}
