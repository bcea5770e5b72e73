package hls

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/hls/feed"
	"github.com/moqmesh/moqmesh/internal/hlsindex"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// timelineTimeout is how long a playlist waits for the timeline of a track.
const timelineTimeout = 2 * time.Second

// timeline has the groups that an archive has of a track, in ascending order.
type timeline struct{ groups []uint64 }

// maxTimeline is the number of groups from which an archive thins a timeline out.
const maxTimeline = 100_000

// lacks reports whether a group is known to be missing.
func (t *timeline) lacks(group uint64) bool {
	if t == nil || len(t.groups) == 0 || len(t.groups) >= maxTimeline/2 || group > t.groups[len(t.groups)-1] {
		return false
	}
	_, found := slices.BinarySearch(t.groups, group)
	return !found
}

// readTimelines reads the timelines of the tracks that records name, as far as these go.
func readTimelines(ctx context.Context, source feed.Source, records []*hlsindex.Record) map[string]*timeline {
	last := make(map[string]uint64)
	for _, r := range records[:len(records)-1] {
		if _, known := last[r.Track]; !r.Gap() && (known || len(last) < hlsindex.MaxRenditions) {
			last[r.Track] = r.Group
		}
	}
	ctx, cancel := context.WithTimeout(ctx, timelineTimeout)
	defer cancel()
	all := make(map[string]*timeline)
	var reading sync.WaitGroup
	for track, group := range last {
		t := &timeline{}
		all[track] = t
		reading.Go(func() { t.read(ctx, source, track, group) })
	}
	reading.Wait()
	return all
}

// read follows an MSF media timeline until it lists a group. After an error it has what came before.
func (t *timeline) read(ctx context.Context, source feed.Source, track string, until uint64) {
	_ = source.Follow(ctx, replay.Timeline(track), func(_ uint64, _ int, frame []byte) error {
		var records [][2]json.RawMessage // time, place
		if err := json.Unmarshal(frame, &records); err != nil {
			return err
		}
		done := false
		for _, r := range records {
			var place [1]uint64
			if err := json.Unmarshal(r[1], &place); err != nil {
				return err
			}
			t.groups, done = append(t.groups, place[0]), done || place[0] >= until
		}
		if done || len(t.groups) >= maxTimeline {
			return feed.Done
		}
		return nil
	})
	slices.Sort(t.groups)
}
