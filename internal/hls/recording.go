package hls

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/hls/feed"
	"github.com/moqmesh/moqmesh/internal/hls/playlist"
	"github.com/moqmesh/moqmesh/internal/hlsindex"
	"github.com/moqmesh/moqmesh/internal/replay"
)

const (
	// maxRecorded bounds the segments in the playlist of a recording: 55 hours, at 2 s each. Beyond it the oldest are left out.
	maxRecorded = 100_000
	// recordedSize is about the memory for each of them, and initSize that for each format, in bytes.
	recordedSize, initSize = 400, 2048
	// historyBatch is how many groups of an index are fetched at once. If none of them exists, the history ends there.
	historyBatch = 32
	// timelineTimeout is how long the first playlist waits for the timeline of a track.
	timelineTimeout = 2 * time.Second
)

// listRecording lists the segments of a recording, without reading them. It returns feed.Done after the last one.
func (f *follower) listRecording(ctx context.Context) error {
	f.catchUp(ctx)
	var last []*hlsindex.Record // the newest that has been taken
	for {
		f.run.mu.Lock()
		more, group, changed := f.records, f.firstGroup, f.indexed.Next()
		f.run.mu.Unlock()
		if len(more) > 0 {
			var stored map[string]*timeline
			if last == nil {
				more = f.history(ctx, f.index, group, more)
				stored = readTimelines(ctx, f.source, more)
			}
			if ctx.Err() != nil { // the history may be incomplete
				return context.Cause(ctx)
			}
			if last = f.addRecorded(last, more, stored); last[0].End {
				return feed.Done
			}
		}
		if err := f.awaitRecord(ctx, changed); err != nil {
			return err
		}
	}
}

// history returns the records of the groups before one, followed by those of that group.
func (x *rendition) history(ctx context.Context, source feed.Source, group uint64, newest []*hlsindex.Record) []*hlsindex.Record {
	groups, oldest := [][]*hlsindex.Record{slices.Clip(newest)}, newest[0]
	for found := true; found && group > 0 && oldest.Sequence > 0 && newest[0].Sequence-oldest.Sequence < maxRecorded && !x.deleted(oldest); {
		batch := make([][]*hlsindex.Record, min(group, historyBatch))
		var fetching sync.WaitGroup
		for i := range batch {
			group--
			n := group
			fetching.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
				defer cancel()
				batch[i], _ = source.FetchRecords(ctx, x.field.Track, n) // what is missing is listed as gaps
			})
		}
		fetching.Wait()
		found = false
		for _, records := range batch {
			if len(records) > 0 && records[0].Sequence <= oldest.Sequence {
				found = found || records[0].Sequence < oldest.Sequence
				groups, oldest = append(groups, records), records[0]
			}
		}
	}
	var all []*hlsindex.Record
	for _, records := range slices.Backward(groups) {
		var ok bool
		if all, ok = hlsindex.Join(all, records, x.field.Target()); !ok || len(all) > 2*maxRecorded {
			all = records
		}
	}
	return all
}

func (x *rendition) deleted(r *hlsindex.Record) bool {
	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	return x.deletedLocked(r)
}

// deletedLocked reports whether a segment is older than the recording of its track.
func (x *rendition) deletedLocked(r *hlsindex.Record) bool {
	start, recorded := x.run.catalog.Starts[r.Track]
	return !recorded && len(x.run.catalog.Starts) > 0 || !r.Restarted && r.PTS < start.Milliseconds()-1 // both are rounded
}

// addRecorded lists the segments that more completes after last, and returns the new last record. Segments whose groups a timeline
// lacks are gaps.
func (x *rendition) addRecorded(last, more []*hlsindex.Record, stored map[string]*timeline) []*hlsindex.Record {
	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	m := &x.media
	records, ok := hlsindex.Join(last, more, x.field.Target())
	if !ok && len(more) < 2 {
		return last
	} else if !ok {
		records, m.Segments = more, nil
	}
	for i, r := range records[:len(records)-1] {
		s := x.segmentLocked(r, records[i+1])
		s.Missing = s.Missing || stored[r.Track].lacks(r.Group)
		m.Segments = append(m.Segments, s)
	}
	last = slices.Clone(records[len(records)-1:])
	for len(m.Segments) > maxRecorded || len(m.Segments) > 1 && x.deletedLocked(m.Segments[0].Record) {
		m.Segments = m.Segments[1:]
	}
	m.Ended = last[0].End
	x.pinLocked(int64(recordedSize*len(m.Segments) + initSize*len(x.inits)))
	x.publishLocked()
	return last
}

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

// listed returns a complete segment of a playlist.
func listed(m *playlist.Media, sequence uint64) (s playlist.Segment, ok bool) {
	if i := sequence - m.Segments[0].Sequence; i < uint64(len(m.Segments)) {
		return m.Segments[i], true
	}
	return s, false
}
