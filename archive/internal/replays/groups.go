package replays

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// maxRecords is about the most that a timeline lists: 56 hours in groups of two seconds, and 3.5 MB.
	maxRecords = 100_000
	// additionsEvery is how often new groups are added.
	additionsEvery = 250 * time.Millisecond
	// A timeline is written anew for a group that has come late, but not before this time.
	minRewrite = 5 * time.Second
)

// groupList writes the media timeline of MSF for a recorded track. The first frame of a group has all records, and each later one
// those that follow.
type groupList struct {
	*source
	track *store.Track
}

func (l *groupList) feed(ctx context.Context, w *moq.TrackWriter) error {
	for ctx.Err() == nil {
		serial := l.track.Since(1<<64 - 1).Serial
		start := l.track.Time(l.track.Extent().MinTime)
		groups, err := l.track.Groups(ctx, store.Query{Limit: maxRecords})
		if err != nil {
			return err
		}
		groups = l.aired(ctx, l.track, groups)
		g, err := w.Group(l.number(w.Key().Name))
		if err == nil {
			err = g.WriteFrame(l.encode(groups))
		}
		if err == nil {
			err = l.extend(ctx, g, groups[max(len(groups)-1024, 0):], serial, start)
		}
		if err != nil {
			return err
		}
		if ctx.Err() == nil { // else a relay must not keep it as if nothing more had been added
			_ = g.Close() // the next group reports what is wrong
		}
	}
	return nil
}

// extend adds the groups that have begun since serial, until the timeline has to be written anew. latest are the last that it
// has, and start is its first timestamp.
func (l *groupList) extend(ctx context.Context, g *moq.GroupWriter, latest []store.Group, serial uint64, start time.Duration) error {
	began, frames, stale := time.Now(), 1, false
	for now := range timing.Ticks(ctx, additionsEvery) {
		news := l.track.Since(serial)
		serial, stale = news.Serial, stale || news.Missed
		l.track.Sort(news.Groups)
		var added []store.Group
		for _, group := range l.aired(ctx, l.track, news.Groups) {
			if len(latest) == 0 || group.Number > latest[len(latest)-1].Number {
				added = append(added, group)
			} else if !slices.ContainsFunc(latest, func(o store.Group) bool { return o.Number == group.Number }) {
				stale = true
			}
		}
		if len(added) > 0 {
			if err := g.WriteFrame(l.encode(added)); err != nil {
				return err
			}
			latest, frames = added, frames+1
		}
		e := l.track.Extent()
		stale = stale || outdated(start, l.track.Time(e.MinTime), l.track.Time(e.MaxTime))
		if frames == moq.MaxFrames/2 || stale && now.Sub(began) >= minRewrite {
			break
		}
	}
	return nil
}

// encode returns records of the form [timestamp in ms, [group, object], Unix time in ms].
func (l *groupList) encode(groups []store.Group) moq.Frame {
	b := []byte{'['}
	for i, g := range groups {
		if i > 0 {
			b = append(b, ',')
		}
		b = fmt.Appendf(b, "[%d,[%d,0],%d]", l.track.Time(g.Timestamp).Milliseconds(), g.Number, g.Date)
	}
	return moq.Frame{Payload: append(b, ']')}
}
