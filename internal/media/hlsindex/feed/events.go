package feed

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/ordered"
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

// PastEvents calls take with the objects of a recorded event timeline, from one group to below another. It fetches many
// groups at a time: they are small, and a round trip for each would take minutes for a long recording. It passes over
// short holes, stops at a long one or an error, and returns the group at which [Source.EventsFrom] has to go on.
func (s Source) PastEvents(ctx context.Context, track string, from, to uint64, take func(EventObject)) (next uint64) {
	const maxHole = 32 // groups, each of which costs a round trip
	if from >= to {
		return from
	}
	t, err := s.Hold(track)
	if err != nil {
		return from
	}
	defer t.Close()
	var only []uint64 // once a number has had no group
	for hole := 0; from < to && hole < maxHole; from, hole = next+1, hole+1 {
		next, err = t.consecutiveEvents(ctx, from, to, only, take)
		if !errors.Is(err, moq.ErrNotFound) {
			return next
		}
		if only = t.Recorded(ctx, next); len(only) > 0 && only[0] > from {
			next = only[0] - 1
		}
		if next > from {
			hole = 0
		}
	}
	return min(from, to)
}

// consecutiveEvents is [Source.PastEvents] up to the first group that it cannot get, which it returns with the reason. only is
// that of [Track.Frames].
func (t *Track) consecutiveEvents(ctx context.Context, from, to uint64, only []uint64, take func(EventObject)) (uint64, error) {
	const sideBySide = 32
	objects := t.Read(from, only, metadataPriority, 0)
	defer objects.Close()
	for next := from; next < to; {
		objects.SetFetches(int(min(to-next, sideBySide)))
		switch item, err := objects.Next(ctx); {
		case err != nil:
			return next, err
		case item.Gap.Last == ordered.NoEnd:
			return next, moq.ErrNotFound
		case item.Gap.Declared:
			next = item.Gap.Last + 1
		case item.Kind == ordered.IsGap:
			return next, cmp.Or(item.Gap.Err, moq.ErrTimeout)
		case item.Kind == ordered.IsGroupEnd:
			next++
		default:
			take(EventObject{item.Group, timeline.Time(item.Timestamp, item.Timescale), item.Payload})
		}
	}
	return to, nil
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

// HasAPIEvents reports whether the control API is publishing events beside a broadcast.
func HasAPIEvents(origin *moq.Origin, broadcast string) bool {
	return findSide(origin, sidepath.Events.Path(broadcast)) != nil
}

// OfRun reports whether a record of the control API is for the run that a broadcast's catalog names; "" = it names
// none.
func OfRun(r events.Record, run string) bool {
	e, ok := r.Event()
	return ok && e.Run == run
}
