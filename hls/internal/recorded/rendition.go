package recorded

import (
	"context"
	"errors"
	"slices"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/moq"
)

// rendition is the playlist of a whole run, without parts or media. The mutex of the recording guards it.
type rendition struct {
	*presentation.Rendition
	recording *Recording
	aac       *presentation.Rendition // has no playlist, and only tells the segments of its AAC apart in the cache
}

// serve lists the index of the rendition, and ends the playlist with it.
func (x *rendition) serve(ctx context.Context, from upstream.Sources) error {
	f := presentation.NewFollower(x.Rendition, from)
	read := func(ctx context.Context) error { return x.readIndex(ctx, f) }
	list := func(ctx context.Context) error { return x.list(ctx, f) }
	if err := f.Run(ctx, read, list); err != nil {
		return err
	}
	x.recording.Mu.Lock()
	defer x.recording.Mu.Unlock()
	x.Drained, x.Media.Ended = true, true
	x.publishLocked()
	return nil
}

// readIndex returns nil at the end of the index, and if a finished recording lacks the one that its catalog names.
func (x *rendition) readIndex(ctx context.Context, f *presentation.Follower) error {
	r := x.recording
	err := f.Index.Records(ctx, x.Field.Track, func(group uint64, records []*hlsindex.Record) {
		r.Mu.Lock()
		defer r.Mu.Unlock()
		f.AddLocked(group, slices.Clone(records))
	})
	r.Mu.Lock()
	defer r.Mu.Unlock()
	if errors.Is(err, moq.ErrNotFound) && r.Catalog.Ended && len(x.Records) == 0 {
		r.Warn("unrecorded index", "a recording lacks an HLS index, so playlists leave out that rendition of the run",
			"run", r.ID, "track", x.Field.Track)
		return nil
	}
	return err
}

// segmentLocked describes the segment of a record. next is nil while it is open.
func (x *rendition) segmentLocked(r, next *hlsindex.Record) playlist.Segment {
	return x.DescribeLocked(x.recording.span, r, next)
}

func (x *rendition) publishLocked() {
	x.PublishLocked()
	x.recording.reviewLocked()
}
