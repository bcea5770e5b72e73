package presentation

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sort"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/dateranges"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// This file reads event timelines. No failure of theirs ends a playlist.

const (
	// maxTimelines bounds the event timelines that are read of a run, besides that of the control API.
	maxTimelines = 8
	// replayAttempts is how often the reading of a recorded timeline may fail in a row.
	replayAttempts = 3
)

// EventTracks are the timelines that are being read from one source. The zero value has none.
type EventTracks struct {
	started []string
	counted int // against maxTimelines
}

// Admit reports whether to begin reading a track for b: it is new, and within the limit.
func (t *EventTracks) Admit(b *Base, track string) bool {
	if slices.Contains(t.started, track) {
		return false
	}
	if track != events.APITrack {
		if t.counted == maxTimelines {
			b.Warn("timelines", "event timeline left out of HLS", "track", track, "cure", "send events on fewer tracks")
			return false
		}
		t.counted++
	}
	t.started = append(t.started, track)
	return true
}

// ReplayReader reads a recorded event timeline.
type ReplayReader struct {
	Into   *Base
	Replay feed.Source
	Track  EventTrack
	Past   time.Duration // how much before its end it begins; 0 = at its start
	// Loaded is called, perhaps repeatedly, when what the archive had at first has been read.
	Loaded func()

	groups []listedGroup // that the archive had at first
}

// listedGroup is a record of a media timeline.
type listedGroup struct {
	number uint64
	time   time.Duration
	date   time.Time
}

// Read reads until the timeline has ended or proved unreadable. It returns false if ctx or the replay ended first.
func (x *ReplayReader) Read(ctx context.Context) (finished bool) {
	err := retry(ctx, func() (bool, error) { return false, x.readGroups(ctx) })
	if err == nil {
		next := x.firstGroup()
		if len(x.groups) > 0 { // the last one may still grow
			next = x.Replay.PastEvents(ctx, x.Track.Name, next, x.groups[len(x.groups)-1].number, x.take)
		}
		err = retry(ctx, func() (progress bool, err error) {
			start := moq.Start{Kind: moq.StartAt, Group: next}
			err = x.Replay.EventsFrom(ctx, x.Track.Name, start, func(o feed.EventObject) {
				progress, next = progress || o.Group > next, o.Group
				x.take(o)
			})
			return progress, err
		})
	}
	if ctx.Err() != nil || x.Replay.Broadcast.Err() != nil {
		return false
	}
	if err != nil {
		x.Into.Host.Counts.UnreadableEvents.Add(1)
		x.Into.Warn("events unreadable", "recorded events left out of HLS", "track", x.Track.Name, "err", err)
	}
	x.Loaded()
	return true
}

// retry repeats an attempt until it succeeds, or has failed replayAttempts times without progress.
func retry(ctx context.Context, attempt func() (progress bool, err error)) error {
	for failures := 1; ; failures++ {
		progress, err := attempt()
		if progress {
			failures = 1
		}
		if err == nil || failures == replayAttempts || timing.Sleep(ctx, upstream.RetryPeriod) != nil {
			return err
		}
	}
}

// readGroups reads which groups the archive has.
func (x *ReplayReader) readGroups(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, upstream.FetchTimeout)
	defer cancel()
	err := x.Replay.Follow(ctx, replay.Timeline(x.Track.Name), func(_ uint64, _ int, frame []byte) (err error) {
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

func (x *ReplayReader) firstGroup() uint64 {
	if len(x.groups) == 0 {
		x.Loaded()
		return 0
	}
	first := 0
	if x.Past > 0 {
		since := x.groups[len(x.groups)-1].date.Add(-x.Past)
		first = max(sort.Search(len(x.groups), func(i int) bool { return x.groups[i].date.After(since) })-1, 0)
	}
	return x.groups[first].number
}

func (x *ReplayReader) take(o feed.EventObject) {
	arrived := time.Now()
	i := sort.Search(len(x.groups), func(i int) bool { return x.groups[i].number >= o.Group })
	if i < len(x.groups) {
		arrived = x.groups[i].date.Add(o.Written - x.groups[i].time)
	}
	x.Into.TakeEvents(x.Track, dateranges.Object{Payload: o.Payload, Written: o.Written, Arrived: arrived})
	if i >= len(x.groups) || o.Group == x.groups[len(x.groups)-1].number {
		x.Loaded()
	}
}
