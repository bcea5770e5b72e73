package presentation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
)

const (
	// CatchUpTimeout is how long the first playlist waits for the newest records.
	CatchUpTimeout = 2 * time.Second
	// maxRecords is more than a live window and the segments that stay available after it.
	maxRecords = 512
	// maxMissing bounds the records that are listed as gaps because the index has skipped them.
	maxMissing = 10_000
)

// ErrIndexEnded is why a playlist ends whose index has no last record: its author has crashed.
var ErrIndexEnded = errors.New("the index has ended")

// Follower reads the index of a rendition from one source.
type Follower struct {
	upstream.Sources
	FirstGroup uint64 // of the index, that was read; the mutex of the presentation guards it

	rendition *Rendition
	ended     chan struct{} // closed when the index has ended
}

// NewFollower returns a follower that has not begun to read.
func NewFollower(x *Rendition, from upstream.Sources) *Follower {
	return &Follower{Sources: from, rendition: x, ended: make(chan struct{})}
}

// Run calls two functions side by side: read, which adds records and returns nil at the end of the index, and list,
// which puts their segments into the playlist and returns feed.Done after the last. Run returns nil at that end.
func (f *Follower) Run(ctx context.Context, read, list func(context.Context) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		if err := read(ctx); err != nil {
			return err
		}
		close(f.ended)
		return nil
	})
	g.Go(func() error { return list(ctx) })
	if err := g.Wait(); !errors.Is(err, feed.Done) && !errors.Is(err, ErrIndexEnded) {
		return fmt.Errorf("track %s: %w", f.rendition.Field.Track, err)
	}
	return nil
}

// AddLocked takes records from a group of the index.
func (f *Follower) AddLocked(group uint64, more []*hlsindex.Record) {
	x := f.rendition
	if len(x.Records) == 0 {
		f.FirstGroup = group
	}
	joined, ok := hlsindex.Join(x.Records, more, x.Field.Target(), maxMissing)
	if !ok {
		joined = more
	}
	x.Records = joined[max(len(joined)-maxRecords, 0):]
	x.Indexed.Open()
}

// AwaitRecord waits until a channel of the rendition's gate Indexed is closed.
func (f *Follower) AwaitRecord(ctx context.Context, changed <-chan struct{}) error {
	select {
	case <-changed:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-f.ended:
	}
	select {
	case <-changed: // it came just before the end
		return nil
	default:
		return ErrIndexEnded
	}
}

// ListedTrack returns the media track that the catalog has for the rendition, while the run is live.
func (f *Follower) ListedTrack() (t hlsindex.Track, ok bool) {
	x := f.rendition
	x.Of.Mu.Lock()
	defer x.Of.Mu.Unlock()
	for _, r := range x.Of.Catalog.Renditions {
		if r.HLS != nil && r.HLS.Name == x.Field.Name {
			return r.Track, !x.Of.Catalog.Ended
		}
	}
	return t, false
}

// CatchUp waits for the newest record. A group of the index begins with a checkpoint that may be a minute old, and
// nothing marks the end of what is there already. So it waits for the segment of the newest group of the media, or else
// for the end.
func (f *Follower) CatchUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, CatchUpTimeout)
	defer cancel()
	const reordering = 100 * time.Millisecond
	x := f.rendition
	current := func(r *hlsindex.Record) bool { return r.End }
	if t, ok := f.ListedTrack(); ok {
		if edge, err := f.Media.Edge(ctx, t); err == nil {
			current = func(r *hlsindex.Record) bool {
				return r.End || r.PTS+x.Field.Shortest >= (edge-reordering).Milliseconds()
			}
		}
	}
	for {
		x.Of.Mu.Lock()
		records, changed := x.Records, x.Indexed.Next()
		x.Of.Mu.Unlock()
		if len(records) > 0 && current(records[len(records)-1]) || f.AwaitRecord(ctx, changed) != nil {
			return
		}
	}
}
