package server

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"sort"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/hls/internal/dateranges"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// This file reads the event timelines of a run. No failure of theirs ends a playlist.

const (
	// maxTimelines bounds the event timelines that are read of a run, besides that of the control API.
	maxTimelines = 8
	// maxEarlierSpans is how many spans before the current one a live run looks back for events.
	maxEarlierSpans = 4
	// replayAttempts is how often the reading of a recorded timeline may fail in a row.
	replayAttempts = 3
)

// eventFollower reads the timelines that the catalogs of one source list.
type eventFollower struct {
	run     *run
	from    sources
	group   *errgroup.Group
	started map[string]bool // by track
	count   int
}

// list starts to read what a catalog adds. first says that it is the first from the source.
func (f *eventFollower) list(ctx context.Context, c hlsindex.Catalog, first bool) {
	r, replayed := f.run, f.run.recorded || f.from.borrowed
	if first && !r.recorded {
		f.readEarlierSpans(ctx, c.Run)
	}
	if first && !replayed {
		api := catalog.DataTrack{Name: events.APITrack, EventType: events.EventType}
		ofRun := func(record events.Record) bool { return feed.OfRun(record, c.NamedRun) }
		f.spawn(func() { feed.APIEvents(ctx, r.service.origin, r.broadcast, r.liveEvents(c.Run, api, ofRun)) })
	}
	for _, t := range c.Events {
		if f.started[t.Name] || t.Name == events.APITrack && !replayed {
			continue
		}
		switch {
		case !f.admit(t.Name):
		case replayed:
			reader := r.newReplayReader(f.from.media, c.Run, t)
			f.spawn(func() { reader.read(ctx) })
		default:
			f.spawn(func() { f.from.media.Events(ctx, t.Name, r.liveEvents(c.Run, t, nil)) })
		}
	}
}

func (f *eventFollower) admit(track string) bool {
	if track != events.APITrack {
		if f.count == maxTimelines {
			f.run.service.warn("timelines", "event timeline left out of HLS", "broadcast", f.run.broadcast,
				"track", track, "cure", "send events on fewer tracks")
			return false
		}
		f.count++
	}
	f.started[track] = true
	return true
}

func (f *eventFollower) spawn(job func()) {
	f.group.Go(func() error {
		job()
		return nil
	})
}

// liveEvents returns the function that takes the objects of a live timeline.
func (r *run) liveEvents(source string, t catalog.DataTrack, wanted func(events.Record) bool) func(feed.EventObject) {
	return func(o feed.EventObject) {
		r.takeEvents(source, t, dateranges.Object{Payload: o.Payload, Written: o.Written, Arrived: time.Now()}, wanted)
	}
}

// readEarlierSpans gets the events of publishers that this server has not followed from their replays.
func (f *eventFollower) readEarlierSpans(ctx context.Context, current string) {
	r := f.run
	r.mu.Lock()
	defer r.mu.Unlock()
	r.bookLocked(current)
	for _, s := range r.spans[max(len(r.spans)-1-maxEarlierSpans, 0):] {
		if r.events.books[s.Source] != nil {
			continue
		}
		r.bookLocked(s.Source)
		f.spawn(func() {
			recorded, err := r.service.lookUp(replay.Path(r.broadcast, s.Run))
			if err != nil { // then the playlists lack its segments, too
				return
			}
			c, _ := firstCatalog(ctx, recorded, func(hlsindex.Catalog) bool { return true }) // as above
			earlier := &eventFollower{run: r, group: f.group, started: make(map[string]bool)}
			for _, t := range c.Events {
				if earlier.admit(t.Name) {
					reader := r.newReplayReader(recorded, s.Source, t)
					f.spawn(func() { reader.read(ctx) })
				}
			}
		})
	}
}

// replayReader reads a recorded event timeline: all of it for a recording, and its end for a live playlist.
type replayReader struct {
	run    *run
	replay feed.Source
	source string
	track  catalog.DataTrack

	groups []listedGroup // that the archive had at first
	loaded func()        // is called when those have been read
}

// listedGroup is a record of a media timeline.
type listedGroup struct {
	number uint64
	time   time.Duration
	date   time.Time
}

func (r *run) newReplayReader(from feed.Source, source string, t catalog.DataTrack) *replayReader {
	x := &replayReader{run: r, replay: from, source: source, track: t}
	if r.recorded {
		r.countReaders(1, 1)
	}
	x.loaded = sync.OnceFunc(func() {
		if r.recorded {
			r.countReaders(-1, 0)
		}
	})
	return x
}

func (x *replayReader) read(ctx context.Context) {
	r := x.run
	err := retry(ctx, func() (bool, error) { return false, x.readGroups(ctx) })
	if err == nil {
		next := x.firstGroup()
		if len(x.groups) > 0 { // the last one may still grow
			next = x.replay.PastEvents(ctx, x.track.Name, next, x.groups[len(x.groups)-1].number, x.take)
		}
		err = retry(ctx, func() (progress bool, err error) {
			start := moq.Start{Kind: moq.StartAt, Group: next}
			err = x.replay.EventsFrom(ctx, x.track.Name, start, func(o feed.EventObject) {
				progress, next = progress || o.Group > next, o.Group
				x.take(o)
			})
			return progress, err
		})
	}
	if ctx.Err() != nil || x.replay.Broadcast.Err() != nil { // the run ends, so nobody is served without the events
		return
	}
	if err != nil {
		r.service.counts.unreadableEvents.Add(1)
		r.service.warn("events unreadable", "recorded events left out of HLS", "broadcast", r.broadcast,
			"track", x.track.Name, "err", err)
	}
	if x.loaded(); r.recorded {
		r.countReaders(0, -1)
	}
}

// retry repeats an attempt until it succeeds, or has failed replayAttempts times without progress.
func retry(ctx context.Context, attempt func() (progress bool, err error)) error {
	for failures := 1; ; failures++ {
		progress, err := attempt()
		if progress {
			failures = 1
		}
		if err == nil || failures == replayAttempts || timing.Sleep(ctx, retryPeriod) != nil {
			return err
		}
	}
}

// readGroups reads which groups the archive has.
func (x *replayReader) readGroups(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	err := x.replay.Follow(ctx, replay.Timeline(x.track.Name), func(_ uint64, _ int, frame []byte) (err error) {
		x.groups, err = parseGroups(frame)
		return cmp.Or(err, feed.Done)
	})
	if errors.Is(err, feed.Done) {
		return nil
	}
	return err
}

// parseGroups reads the records of a media timeline: a time, a location and a date.
func parseGroups(frame []byte) (groups []listedGroup, err error) {
	var records [][3]json.RawMessage
	if err := json.Unmarshal(frame, &records); err != nil {
		return nil, err
	}
	for _, r := range records {
		var at, date int64
		var location [1]uint64
		err := errors.Join(json.Unmarshal(r[0], &at), json.Unmarshal(r[1], &location), json.Unmarshal(r[2], &date))
		if err != nil {
			return nil, err
		}
		groups = append(groups, listedGroup{location[0], time.Duration(at) * time.Millisecond, time.UnixMilli(date)})
	}
	return groups, nil
}

func (x *replayReader) firstGroup() uint64 {
	if len(x.groups) == 0 {
		x.loaded()
		return 0
	}
	first := 0
	if !x.run.recorded {
		since := x.groups[len(x.groups)-1].date.Add(-pastTime)
		first = max(sort.Search(len(x.groups), func(i int) bool { return x.groups[i].date.After(since) })-1, 0)
	}
	return x.groups[first].number
}

func (x *replayReader) take(o feed.EventObject) {
	arrived := time.Now()
	i := sort.Search(len(x.groups), func(i int) bool { return x.groups[i].number >= o.Group })
	if i < len(x.groups) {
		arrived = x.groups[i].date.Add(o.Written - x.groups[i].time)
	}
	object := dateranges.Object{Payload: o.Payload, Written: o.Written, Arrived: arrived}
	x.run.takeEvents(x.source, x.track, object, nil)
	if i >= len(x.groups) || o.Group == x.groups[len(x.groups)-1].number {
		x.loaded()
	}
}
