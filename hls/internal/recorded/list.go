package recorded

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
)

const (
	// recordedSize is about the memory for each segment of a recording, and initSize that for each format, in bytes.
	recordedSize, initSize = 400, 2048
	// historyBatch is how many groups of an index are fetched at once.
	historyBatch = 32
)

// list lists the segments of a recording, without reading them. It returns feed.Done after the last one.
func (x *rendition) list(ctx context.Context, f *presentation.Follower) error {
	f.CatchUp(ctx)
	var last []*hlsindex.Record // the newest that has been taken
	var held []*hlsindex.Record // from that one on, while the archive may still fill a hole
	var stored map[string]*groupList
	for interrupted := false; ; {
		x.recording.Mu.Lock()
		more, group, changed := x.Records, f.FirstGroup, x.Indexed.Next()
		x.recording.Mu.Unlock()
		if len(more) > 0 {
			if last == nil {
				more = x.history(ctx, f.Index, group, more)
				stored = readTimelines(ctx, f.Media, more[:len(more)-1])
			} else if joined, ok := hlsindex.Join(slices.Clip(held), more, x.Field.Target(), MaxSegments); ok {
				more = joined
			}
			if last != nil && interrupted {
				stored = readTimelines(ctx, f.Media, more)
			}
			if last == nil || interrupted {
				dropCutGroups(ctx, f.Media, more, stored)
			}
			if ctx.Err() != nil { // the history may be incomplete
				return context.Cause(ctx)
			}
			n := settled(more, stored)
			if last == nil { // a playlist needs a segment
				n = max(n, min(len(more)-1, 1))
			}
			if last, held = x.addRecorded(last, more[:n+1], stored), slices.Clone(more[n:]); last[0].End {
				return feed.Done
			}
		}
		waiting := time.Now()
		if err := f.AwaitRecord(ctx, changed); err != nil {
			if errors.Is(err, presentation.ErrIndexEnded) && len(held) > 1 {
				x.addRecorded(last, held, readTimelines(ctx, f.Media, held))
			}
			return err
		}
		// If recording was switched off, the index now lists segments that were never stored.
		interrupted = len(held) > 1 || time.Since(waiting) > x.Field.Target()*5/4
	}
}

// history returns the records of the groups before one, followed by those of that group.
func (x *rendition) history(ctx context.Context, source feed.Source, group uint64, newest []*hlsindex.Record) []*hlsindex.Record {
	groups, oldest := [][]*hlsindex.Record{slices.Clip(newest)}, newest[0]
	var stored *groupList
	for found := true; found && group > 0 && oldest.Sequence > 0 && newest[0].Sequence-oldest.Sequence < MaxSegments && !x.deleted(oldest); {
		batch := make([][]*hlsindex.Record, min(group, historyBatch))
		var fetching sync.WaitGroup
		for i := range batch {
			group--
			n := group
			fetching.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, upstream.FetchTimeout)
				defer cancel()
				batch[i], _ = source.FetchRecords(ctx, x.Field.Track, n, math.MaxUint64) // what is missing is listed as gaps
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
		if !found { // the archive may have been down for long
			if stored == nil {
				stored = readGroups(ctx, source, x.Field.Track, group)
			}
			group, found = stored.endBefore(group)
		}
	}
	var all []*hlsindex.Record
	for _, records := range slices.Backward(groups) {
		var ok bool
		if all, ok = hlsindex.Join(all, records, x.Field.Target(), MaxSegments); !ok || len(all) > 2*MaxSegments {
			all = records
		}
	}
	return all
}

func (x *rendition) deleted(r *hlsindex.Record) bool {
	x.recording.Mu.Lock()
	defer x.recording.Mu.Unlock()
	return x.deletedLocked(r)
}

// deletedLocked reports whether a segment is older than the recording of its track.
func (x *rendition) deletedLocked(r *hlsindex.Record) bool {
	start, known := x.recording.Catalog.Starts[r.Track]
	return !known && len(x.recording.Catalog.Starts) > 0 || !r.Restarted && r.PTS < start.Milliseconds()-1 // both are rounded
}

// addRecorded lists the segments that more completes after last, and returns the new last record. Segments whose groups a timeline
// lacks are gaps.
func (x *rendition) addRecorded(last, more []*hlsindex.Record, stored map[string]*groupList) []*hlsindex.Record {
	x.recording.Mu.Lock()
	defer x.recording.Mu.Unlock()
	m := &x.Media
	records, ok := hlsindex.Join(last, more, x.Field.Target(), MaxSegments)
	if !ok && len(more) < 2 {
		return last
	} else if !ok {
		records, m.Segments = more, nil
	}
	for i, r := range records[:len(records)-1] {
		s := x.segmentLocked(r, records[i+1])
		if stored[r.Track].lacks(r.Group) {
			s = s.Lost()
		}
		m.Segments = append(m.Segments, s)
	}
	last = slices.Clone(records[len(records)-1:])
	for len(m.Segments) > MaxSegments || len(m.Segments) > 1 && x.deletedLocked(m.Segments[0].Record) {
		m.Segments = m.Segments[1:]
	}
	m.Ended = last[0].End
	x.PinLocked(int64(recordedSize*len(m.Segments) + initSize*x.InitsLocked()))
	x.publishLocked()
	return last
}
