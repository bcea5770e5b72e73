package server

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/recorded"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
)

const (
	// recordedSize is about the memory for each segment of a recording, and initSize that for each format, in bytes.
	recordedSize, initSize = 400, 2048
	// historyBatch is how many groups of an index are fetched at once.
	historyBatch = 32
)

// listRecording lists the segments of a recording, without reading them. It returns feed.Done after the last one.
func (f *follower) listRecording(ctx context.Context) error {
	f.catchUp(ctx)
	var last []*hlsindex.Record // the newest that has been taken
	var held []*hlsindex.Record // from that one on, while the archive may still fill a hole
	var stored map[string]*groupList
	for interrupted := false; ; {
		f.run.mu.Lock()
		more, group, changed := f.records, f.firstGroup, f.indexed.Next()
		f.run.mu.Unlock()
		if len(more) > 0 {
			if last == nil {
				more = f.history(ctx, f.index, group, more)
				stored = readTimelines(ctx, f.source, more[:len(more)-1])
			} else if joined, ok := hlsindex.Join(slices.Clip(held), more, f.field.Target(), recorded.MaxSegments); ok {
				more = joined
			}
			if last != nil && interrupted {
				stored = readTimelines(ctx, f.source, more)
			}
			if last == nil || interrupted {
				dropCutGroups(ctx, f.source, more, stored)
			}
			if ctx.Err() != nil { // the history may be incomplete
				return context.Cause(ctx)
			}
			n := settled(more, stored)
			if last == nil { // a playlist needs a segment
				n = max(n, min(len(more)-1, 1))
			}
			if last, held = f.addRecorded(last, more[:n+1], stored), slices.Clone(more[n:]); last[0].End {
				return feed.Done
			}
		}
		waiting := time.Now()
		if err := f.awaitRecord(ctx, changed); err != nil {
			if errors.Is(err, errIndexEnded) && len(held) > 1 {
				f.addRecorded(last, held, readTimelines(ctx, f.source, held))
			}
			return err
		}
		// If recording was switched off, the index now lists segments that were never stored.
		interrupted = len(held) > 1 || time.Since(waiting) > f.field.Target()*5/4
	}
}

// history returns the records of the groups before one, followed by those of that group.
func (x *rendition) history(ctx context.Context, source feed.Source, group uint64, newest []*hlsindex.Record) []*hlsindex.Record {
	groups, oldest := [][]*hlsindex.Record{slices.Clip(newest)}, newest[0]
	var stored *groupList
	for found := true; found && group > 0 && oldest.Sequence > 0 && newest[0].Sequence-oldest.Sequence < recorded.MaxSegments && !x.deleted(oldest); {
		batch := make([][]*hlsindex.Record, min(group, historyBatch))
		var fetching sync.WaitGroup
		for i := range batch {
			group--
			n := group
			fetching.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
				defer cancel()
				batch[i], _ = source.FetchRecords(ctx, x.field.Track, n, math.MaxUint64) // what is missing is listed as gaps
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
				stored = readGroups(ctx, source, x.field.Track, group)
			}
			group, found = stored.endBefore(group)
		}
	}
	var all []*hlsindex.Record
	for _, records := range slices.Backward(groups) {
		var ok bool
		if all, ok = hlsindex.Join(all, records, x.field.Target(), recorded.MaxSegments); !ok || len(all) > 2*recorded.MaxSegments {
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
	start, known := x.run.catalog.Starts[r.Track]
	return !known && len(x.run.catalog.Starts) > 0 || !r.Restarted && r.PTS < start.Milliseconds()-1 // both are rounded
}

// addRecorded lists the segments that more completes after last, and returns the new last record. Segments whose groups a timeline
// lacks are gaps.
func (x *rendition) addRecorded(last, more []*hlsindex.Record, stored map[string]*groupList) []*hlsindex.Record {
	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	m := &x.media
	records, ok := hlsindex.Join(last, more, x.field.Target(), recorded.MaxSegments)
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
	for len(m.Segments) > recorded.MaxSegments || len(m.Segments) > 1 && x.deletedLocked(m.Segments[0].Record) {
		m.Segments = m.Segments[1:]
	}
	m.Ended = last[0].End
	x.pinLocked(int64(recordedSize*len(m.Segments) + initSize*len(x.inits)))
	x.publishLocked()
	return last
}

// listed returns a complete segment of a playlist.
func listed(m *playlist.Media, sequence uint64) (s playlist.Segment, ok bool) {
	if i := sequence - m.Segments[0].Sequence; i < uint64(len(m.Segments)) {
		return m.Segments[i], true
	}
	return s, false
}
