package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// maxRecords is more than a live window and the segments that stay available after it.
	maxRecords = 512
	// maxMissing bounds the records that are listed as gaps because the index has skipped them.
	maxMissing = 10_000
	// catchUpTimeout is how long the first playlist waits for the newest records.
	catchUpTimeout = 2 * time.Second
)

// errIndexEnded is why a playlist ends whose index has no last record: its author has crashed.
var errIndexEnded = errors.New("the index has ended")

// follower reads the index of a rendition from one source.
type follower struct {
	*rendition
	source, index feed.Source
	indexEnded    chan struct{}
	firstGroup    uint64 // of the index, that was read; the mutex of the run guards it
}

// serve keeps the playlist up to date. It returns nil when the index has ended. For a live one it can be called again after an error.
func (x *rendition) serve(ctx context.Context, from sources) error {
	f := &follower{rendition: x, source: from.media, index: from.index, indexEnded: make(chan struct{})}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		err := from.index.Records(ctx, x.field.Track, func(group uint64, records []*hlsindex.Record) { f.take(ctx, group, records) })
		if err != nil && !x.neverRecorded(err) {
			return err
		}
		close(f.indexEnded)
		return nil
	})
	g.Go(func() error {
		if x.run.recorded {
			return f.listRecording(ctx)
		}
		return (&liveWorker{follower: f, making: reservation{run: x.run}}).work(ctx)
	})
	if err := g.Wait(); !errors.Is(err, feed.Done) && !errors.Is(err, errIndexEnded) {
		return fmt.Errorf("track %s: %w", x.field.Track, err)
	}
	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	if x.drained = true; x.run.recorded {
		x.endLocked()
	}
	x.run.reviewLocked()
	return nil
}

// neverRecorded reports whether an error means that a finished recording lacks the index that its catalog names.
func (x *rendition) neverRecorded(err error) bool {
	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	if !x.run.recorded || !x.run.catalog.Ended || len(x.records) > 0 || !errors.Is(err, moq.ErrNotFound) {
		return false
	}
	x.run.service.warn("unrecorded index", "a recording lacks an HLS index, so playlists leave out that rendition of the run",
		"broadcast", x.run.broadcast, "run", x.run.recording, "track", x.field.Track)
	return true
}

// take adds records of the current run. If they begin its span, it first gets what is missing of the spans before.
func (f *follower) take(ctx context.Context, group uint64, records []*hlsindex.Record) {
	f.run.mu.Lock()
	spans := f.run.spans
	first := spans[len(spans)-1].HLS.Starts[f.field.Name].Sequence()
	joined := len(f.records) > 0 && f.records[len(f.records)-1].Sequence+1 >= first
	f.run.mu.Unlock()
	if records = place(spans, f.field.Name, records); len(records) == 0 {
		return
	}
	var before []*hlsindex.Record
	if !joined && records[0].Sequence == first {
		before = f.earlier(ctx, spans[:len(spans)-1])
	}
	f.run.mu.Lock()
	defer f.run.mu.Unlock()
	f.addLocked(group, before)
	f.addLocked(group, records)
}

func (f *follower) addLocked(group uint64, more []*hlsindex.Record) {
	if len(f.records) == 0 {
		f.firstGroup = group
	}
	for _, r := range more {
		f.noteTrackLocked(r.Track)
	}
	joined, ok := hlsindex.Join(f.records, more, f.field.Target(), maxMissing)
	if !ok {
		joined = more
	}
	f.records = joined[max(len(joined)-maxRecords, 0):]
	f.indexed.Open()
}

// awaitRecord waits until a channel of the gate indexed is closed.
func (f *follower) awaitRecord(ctx context.Context, changed <-chan struct{}) error {
	select {
	case <-changed:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-f.indexEnded:
	}
	select {
	case <-changed: // it came just before the end
		return nil
	default:
		return errIndexEnded
	}
}

// listedTrack returns the media track that the catalog has for the rendition, while the run is live.
func (f *follower) listedTrack() (t hlsindex.Track, ok bool) {
	f.run.mu.Lock()
	defer f.run.mu.Unlock()
	for _, r := range f.run.catalog.Renditions {
		if r.HLS != nil && r.HLS.Name == f.field.Name {
			return r.Track, !f.run.catalog.Ended
		}
	}
	return t, false
}

// catchUp waits for the newest record. A group of the index begins with a checkpoint that may be a minute old, and nothing marks
// the end of what is there already. So it waits for the segment of the newest group of the media, or else for the end.
func (f *follower) catchUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	const reordering = 100 * time.Millisecond
	current := func(r *hlsindex.Record) bool { return r.End }
	if t, ok := f.listedTrack(); ok {
		if edge, err := f.source.Edge(ctx, t); err == nil {
			current = func(r *hlsindex.Record) bool {
				return r.End || r.PTS+f.field.Shortest >= (edge-reordering).Milliseconds()
			}
		}
	}
	for {
		f.run.mu.Lock()
		records, changed := f.records, f.indexed.Next()
		f.run.mu.Unlock()
		if len(records) > 0 && current(records[len(records)-1]) || f.awaitRecord(ctx, changed) != nil {
			return
		}
	}
}
