package eventfeed

import (
	"cmp"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/moq"
)

// timelines are the tracks of one run. Relays give the public one to the anonymous viewers of a stream that has been private.
type timelines struct{ all, public *events.Writer }

func newTimelines(b *moq.Broadcast) (timelines, error) {
	all, err := b.Create(events.Track, events.TrackInfo)
	if err != nil {
		return timelines{}, err
	}
	public, err := b.Create(events.PublicTrack, events.TrackInfo)
	first := uint64(time.Now().UnixMilli()) // so that group numbers grow across the publishers of the path
	return timelines{events.NewWriter(all, events.EventType, first), events.NewWriter(public, events.EventType, first)}, err
}

// write publishes an event. It can be called again after an error, since a timeline leaves out what it has.
func (t timelines) write(now time.Duration, record events.Record, public bool) error {
	if err := t.all.Write(now, record); err != nil || !public {
		return err
	}
	return t.public.Write(now, record)
}

func (t timelines) advance(now time.Duration) error {
	return cmp.Or(t.all.Advance(now), t.public.Advance(now))
}

func (t timelines) endGroups() error { return cmp.Or(t.all.EndGroup(), t.public.EndGroup()) }
