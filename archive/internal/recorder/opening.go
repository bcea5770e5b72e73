package recorder

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// A run that begins after its stream was made public is open to anybody. This file keeps the events out of it that were sent in
// private, and that are still being repeated.

// mediaWait is how long the first object of a timeline waits for media that tells its age.
const mediaWait = 5 * time.Second

// opened returns when the stream was made public, if the run has begun since; zero = the run takes all events.
func (r *recording) opened() time.Time {
	if at := r.cfg.Rule(r.name).Opened; !at.After(r.target.Started()) {
		return at
	}
	return time.Time{}
}

// eventFilter takes the records from before an opening out of a publisher's timeline.
type eventFilter struct {
	run    *store.Run
	opened func() time.Time

	at   time.Time     // the opening that from belongs to
	from time.Duration // its media time
}

// apply returns an object without those records. written is its timestamp.
func (f *eventFilter) apply(ctx context.Context, object []byte, written time.Duration) []byte {
	opened := f.opened()
	if opened.IsZero() {
		return object
	}
	if !opened.Equal(f.at) {
		f.at, f.from = opened, f.mediaTimeAt(ctx, opened, written)
	}
	records, _, _ := events.Parse(object) // what is malformed is no event
	all := len(records)
	records = slices.DeleteFunc(records, func(r events.Record) bool {
		if r.Index == events.WallTime {
			return r.Time.Milliseconds() < opened.UnixMilli()
		}
		return r.Index == events.MediaTime && r.Time < f.from && written >= f.from // otherwise the timestamps have gone back
	})
	if len(records) == all {
		return object
	}
	return events.Encode(records...)
}

// mediaTimeAt returns where the broadcast was at a time. Without media, it goes by the timestamp of an object that has just come.
func (f *eventFilter) mediaTimeAt(ctx context.Context, at time.Time, written time.Duration) time.Duration {
	estimate := written - time.Since(at)
	ctx, cancel := context.WithTimeout(ctx, mediaWait)
	defer cancel()
	for {
		for _, t := range f.run.Tracks() {
			if e := t.Extent(); t.Format().Kind != "" && e.Groups > 0 {
				return max(estimate, t.Time(e.MaxTime)-time.UnixMilli(e.Last).Sub(at)) // the one that was delayed less
			}
		}
		if timing.Sleep(ctx, minRetry) != nil {
			return estimate
		}
	}
}
