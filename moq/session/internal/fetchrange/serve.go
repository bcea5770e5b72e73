package fetchrange

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// resetDelay is how long a fetch that fails waits after its last object. The reset that follows discards what has not
// arrived, and without the stream's header a viewer cannot tell which fetch has failed.
const resetDelay = 100 * time.Millisecond

// Fetch is one request that is being answered. Set the exported fields, and call one of its methods once.
type Fetch struct {
	Request
	Sink Sink
	// Timeout is how long the source may take to answer.
	Timeout time.Duration
	// Frames: the viewer gets the frames of each group, numbered from 0, in place of its objects.
	Frames bool
	// Since, if not nil, returns the time before which the viewer gets no groups of a track; zero = it gets all.
	Since func(track string) time.Time

	key      moq.TrackKey
	track    *moq.Track // nil while the request only passes through
	priority uint8      // from the publisher, for plain frames
	accepted bool

	lifetime         context.Context // of track, when the fetch began; nil without a track
	publisherChanged func() bool     // stands in for lifetime while the request only passes through; otherwise nil
}

// Serve answers a standalone FETCH. If the track is not live here, the request goes upstream without a subscription.
func (f *Fetch) Serve(ctx context.Context, b *moq.Broadcast, key moq.TrackKey) error {
	if f.To.Before(f.From) {
		return ErrInvalid
	}
	f.key = key
	t := b.HoldLive(key, f.Relay)
	if t == nil && !b.Restriction(f.since(key)).IsZero() { // only a live track knows when its groups began
		return moq.ErrNotFound
	}
	if t == nil {
		err := f.forward(ctx, b)
		// Some publishers answer no FETCH, but begin each subscription with their newest group.
		unanswered := errors.Is(err, moq.ErrTimeout) && f.single() && !f.Limited
		if f.accepted || !errors.Is(err, ErrUnsupported) && !unanswered {
			return f.finish(ctx, err)
		}
		if t, err = b.Hold(key); err != nil {
			return err
		}
	}
	defer t.Drop()
	if t.Withholds(f.From.Group, f.since(key)) {
		return moq.ErrNotFound
	}
	f.Relay = 0 // the track chooses among its publishers
	return f.serveHeld(ctx, t)
}

func (f *Fetch) since(key moq.TrackKey) time.Time {
	if f.Since == nil {
		return time.Time{}
	}
	return f.Since(key.Name)
}

// forward passes the whole request to the first publisher that has the track. It returns ErrUnsupported if the
// caller has to hold the track instead.
func (f *Fetch) forward(ctx context.Context, b *moq.Broadcast) error {
	f.publisherChanged = b.WatchPublisher()
	defer func() { f.publisherChanged = nil }()
	err := ErrUnsupported
	if _, ok := route.Excluded(f.Relay); ok && b.IsShared() { // holding the track would send the request back
		err = moq.ErrNotFound
	}
	for source, relay := range b.Sources(f.key, f.Relay) {
		r := f.Request
		r.Relay = relay
		err = f.pass(ctx, source, r)
		if lacks := errors.Is(err, moq.ErrNotFound) || errors.Is(err, moq.ErrUnroutable); f.accepted || !lacks {
			break
		}
	}
	return err
}

// serveHeld is Serve for a track that the caller holds. It ends the range at the largest object.
func (f *Fetch) serveHeld(ctx context.Context, t *moq.Track) error {
	if err := f.describe(ctx, t); err != nil {
		return err
	}
	group, id, known := t.LargestObject()
	if f.Frames {
		group, id, known = t.Largest()
	}
	switch {
	case known && (!f.single() || f.To.Group == group): // a single later group may be available elsewhere
		f.Request = f.upTo(Location{group, uint64(id)})
	case !known && f.To.Group == Last:
		return ErrInvalid
	}
	if f.To.Before(f.From) {
		return ErrInvalid
	}
	err := f.sendUntilReplaced(ctx)
	if err == nil && !f.accepted && !known {
		return ErrInvalid
	}
	return f.finish(ctx, err)
}

// ServeExactly answers a joining FETCH or a fill, whose range the subscription has determined.
func (f *Fetch) ServeExactly(ctx context.Context, t *moq.Track) error {
	if t.Withholds(f.From.Group, f.since(t.Key())) {
		return moq.ErrNotFound
	}
	if err := f.describe(ctx, t); err != nil {
		return err
	}
	return f.finish(ctx, f.sendUntilReplaced(ctx))
}

// sendUntilReplaced is sendRange, but fails as soon as another publisher replaces the track.
func (f *Fetch) sendUntilReplaced(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(f.lifetime, func() { cancel(f.replaced()) })()
	err := f.sendRange(ctx)
	return cmp.Or(f.replaced(), err)
}

// replaced returns an error if the track may have got another publisher's objects since the fetch began.
func (f *Fetch) replaced() error {
	if f.lifetime == nil || f.lifetime.Err() == nil {
		return nil
	}
	return context.Cause(f.lifetime)
}

func (f *Fetch) describe(ctx context.Context, t *moq.Track) error {
	f.track, f.key, f.lifetime = t, t.Key(), t.Lifetime()
	return f.await(ctx, func(ctx context.Context) error {
		info, err := t.Info(ctx)
		f.priority = info.Priority
		return err
	})
}

// accept answers the request, unless that has been done. upstream is the source's answer, if there is one.
func (f *Fetch) accept(upstream Answer) error {
	if f.accepted {
		return nil
	}
	f.accepted = true
	if f.track == nil {
		return f.Sink.Accept(upstream)
	}
	own := Answer{End: f.To}
	own.Properties, _ = f.track.Properties()
	return f.Sink.Accept(own)
}

// finish sends what is left of a fetch that ends with err, which can be nil.
func (f *Fetch) finish(ctx context.Context, err error) error {
	if err == nil {
		if err := f.accept(Answer{}); err != nil { // the range is empty
			return err
		}
		return f.Sink.Flush()
	}
	if f.accepted {
		f.linger(ctx)
	}
	return err
}

// Refuse begins the answer to a fetch that has failed before its first object, so that the caller can reset it.
func (f *Fetch) Refuse(ctx context.Context) {
	if f.accept(Answer{}) == nil {
		f.linger(ctx)
	}
}

// linger gives what has been sent the time to arrive.
func (f *Fetch) linger(ctx context.Context) {
	if f.Sink.Flush() == nil {
		_ = timing.Sleep(ctx, resetDelay) // the reset follows either way
	}
}

// patience returns how long the next answer of the source may take.
func (f *Fetch) patience() time.Duration {
	if f.Limited {
		return max(0, min(f.FillTimeout, f.Timeout))
	}
	return f.Timeout
}

// await calls wait with a context that ends when the source has taken too long.
func (f *Fetch) await(ctx context.Context, wait func(context.Context) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, f.patience(), moq.ErrTimeout)
	defer cancel()
	began := time.Now()
	err := wait(ctx)
	f.FillTimeout -= time.Since(began)
	return err
}
