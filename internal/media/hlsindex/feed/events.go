package feed

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// EventObject is an object of an event timeline.
type EventObject struct {
	Group   uint64
	Written time.Duration // the media time at which it was published
	Payload []byte
}

// EventsFrom calls take with the objects of an event timeline, in order. It returns nil at the end of the track.
func (s Source) EventsFrom(ctx context.Context, track string, start moq.Start, take func(EventObject)) error {
	opts := moq.SubscribeOptions{Priority: metadataPriority, MaxAge: maxAge, Start: start}
	for f, err := range (client.ReadOptions{Fetch: true}).Frames(ctx, s.Broadcast, s.key(track), opts) {
		if err != nil {
			return err
		}
		take(EventObject{Group: f.Group, Written: timeline.Time(f.Timestamp, f.Timescale), Payload: f.Payload})
	}
	return nil
}

// Events calls take with the objects of a live event timeline, from the oldest that its publisher keeps, until the
// track or ctx ends. It subscribes again after errors, so objects can be repeated.
func (s Source) Events(ctx context.Context, track string, take func(EventObject)) {
	const firstRetry, lastRetry = 50 * time.Millisecond, 2 * time.Second
	for failures := 1; ; failures++ {
		began := time.Now()
		if s.EventsFrom(ctx, track, moq.Start{Kind: moq.StartFresh}, take) == nil {
			return
		}
		if time.Since(began) > lastRetry {
			failures = 1
		}
		if timing.Sleep(ctx, backoff.After(failures, firstRetry, lastRetry)) != nil {
			return
		}
	}
}

// APIEvents calls take with the objects that the control API publishes beside a broadcast, one call at a time, until
// ctx ends. Their publisher comes, goes and is replaced. The caller drops repeats, and the records for which [OfRun] is
// false.
func APIEvents(ctx context.Context, origin *moq.Origin, broadcast string, take func(EventObject)) {
	followSide(ctx, origin, sidepath.Events.Path(broadcast), func(ctx context.Context, s Source) {
		// If one publisher has ended the track, its successor can have the same route.
		for s.Broadcast != nil {
			if s.Events(ctx, events.Track, take); timing.Sleep(ctx, events.RepeatInterval) != nil {
				return
			}
		}
	})
}

// OfRun reports whether a record of the control API is for the run that a broadcast's catalog names; "" = it names
// none.
func OfRun(r events.Record, run string) bool {
	e, ok := r.Event()
	return ok && e.Run == run
}
