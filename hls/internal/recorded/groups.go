package recorded

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// timelineTimeout is how long a playlist waits for the timeline of a track.
const timelineTimeout = 2 * time.Second

// groupList has the groups that an archive has of a track, in ascending order.
type groupList struct{ groups []uint64 }

// maxTimeline is the number of groups from which an archive thins a timeline out.
const maxTimeline = 100_000

// lacks reports whether a group is known to be missing.
func (t *groupList) lacks(group uint64) bool {
	if t == nil || len(t.groups) == 0 || len(t.groups) >= maxTimeline/2 || group > t.groups[len(t.groups)-1] {
		return false
	}
	_, found := slices.BinarySearch(t.groups, group)
	return !found
}

// endBefore returns the number after the highest group that is below one; ok is false if there is none.
func (t *groupList) endBefore(group uint64) (end uint64, ok bool) {
	if i, _ := slices.BinarySearch(t.groups, group); i > 0 {
		return t.groups[i-1] + 1, true
	}
	return 0, false
}

// readGroups returns the groups that an archive has of a track, at least up to one.
func readGroups(ctx context.Context, source feed.Source, track string, until uint64) *groupList {
	ctx, cancel := context.WithTimeout(ctx, upstream.FetchTimeout)
	defer cancel()
	t := &groupList{}
	t.read(ctx, source, track, until)
	return t
}

// backfillTime is how long publishers keep a group, and so how long an archive may still get one that it lacks.
const backfillTime = 30 * time.Second

// settled returns how many of the segments that records complete can be listed. A playlist may only grow (RFC 8216bis, section
// 6.2.1), so it stops before a hole that the archive may still fill.
func settled(records []*hlsindex.Record, stored map[string]*groupList) int {
	n, age := len(records)-1, time.Duration(0)
	if records[n].End {
		return n
	}
	for i := n - 1; i >= 0 && age < backfillTime; i-- {
		r := records[i]
		if t := stored[r.Track]; !r.Gap() && t.lacks(r.Group) && r.Group > t.groups[0] {
			n = i
		}
		age += r.Length(records[i+1])
	}
	return n
}

// readTimelines reads the timelines of the tracks that records name, as far as these go.
func readTimelines(ctx context.Context, source feed.Source, records []*hlsindex.Record) map[string]*groupList {
	last := make(map[string]uint64)
	for _, r := range records {
		if _, known := last[r.Track]; !r.Gap() && !r.End && (known || len(last) < hlsindex.MaxRenditions) {
			last[r.Track] = r.Group
		}
	}
	ctx, cancel := context.WithTimeout(ctx, timelineTimeout)
	defer cancel()
	all := make(map[string]*groupList)
	var reading sync.WaitGroup
	for track, group := range last {
		t := &groupList{}
		all[track] = t
		reading.Go(func() { t.read(ctx, source, track, group) })
	}
	reading.Wait()
	return all
}

// read follows an MSF media timeline until it lists a group. After an error it has what came before.
func (t *groupList) read(ctx context.Context, source feed.Source, track string, until uint64) {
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

// dropCutGroups takes the groups out of timelines in which a recording was interrupted, the newest first and for at most
// timelineTimeout. Such a group comes before a missing one, and has too few frames for its segment.
func dropCutGroups(ctx context.Context, source feed.Source, records []*hlsindex.Record, stored map[string]*groupList) {
	ctx, cancel := context.WithTimeout(ctx, timelineTimeout)
	defer cancel()
	for i, r := range slices.Backward(records[:len(records)-1]) {
		t := stored[r.Track]
		if !r.Gap() && !t.lacks(r.Group) && t.lacks(r.SecondGroup(records[i+1])) && endsEarly(ctx, source, r, records[i+1]) && ctx.Err() == nil {
			t.groups = slices.DeleteFunc(t.groups, func(group uint64) bool { return group == r.Group })
		}
	}
}

// endsEarly reports whether a source has fewer frames of a segment than the next record says.
func endsEarly(ctx context.Context, source feed.Source, r, next *hlsindex.Record) bool {
	init, err := cmaf.ParseInit(r.Init)
	if err != nil {
		return false
	}
	track, err := source.Hold(r.Track)
	if err != nil {
		return false
	}
	defer track.Close()
	in := upstream.ReadFrames(ctx, track, init, r, next)
	defer in.Stop()
	for range next.Previous.Frames {
		if _, ok := <-in.Frames; !ok {
			return true
		}
	}
	return false
}
