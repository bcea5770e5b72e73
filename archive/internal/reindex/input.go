package reindex

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	mediacatalog "github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// input is a stored track of audio or video, with the frame that is to be indexed next.
type input struct {
	hlsindex.Rendition
	extent store.Extent
	source *store.Track
	zero   time.Time // the date of its time 0

	frame hlsindex.Frame
	next  func() (hlsindex.Frame, bool)
	stop  func()
}

// open returns a track at its first frame; nil = it has none that HLS can carry. The caller must call stop.
func open(ctx context.Context, t *store.Track) *input {
	groups, err := t.Groups(ctx, store.Query{})
	if err != nil || len(groups) == 0 { // the store logs its errors
		return nil
	}
	format := catalog.Rendition(t.Name, t.Format())
	described, err := container.Describe(format, nil)
	if errors.Is(err, container.ErrNeedsFrame) {
		described, err = container.Describe(format, firstPayload(ctx, t, groups[0].Number))
	}
	if err != nil {
		return nil
	}
	listed := hlsindex.NewCatalog(mediacatalog.Documents{}, []mediacatalog.Rendition{described.Rendition}, nil).Renditions
	if len(listed) == 0 {
		return nil
	}
	in := &input{Rendition: listed[0], extent: t.Extent(), source: t}
	in.next, in.stop = iter.Pull(frames(ctx, t, groups, described.Parsed))
	if !in.advance() {
		in.stop()
		return nil
	}
	in.Skew = (t.Time(groups[0].Timestamp) - hlsindex.Time(in.frame.PTS, in.Timescale)).Truncate(time.Millisecond)
	for i, g := range groups { // by the group that was delayed least
		if zero := time.UnixMilli(g.Date).Add(in.Skew - t.Time(g.Timestamp)); i == 0 || zero.Before(in.zero) {
			in.zero = zero
		}
	}
	return in
}

// firstPayload returns that of a stored group; nil = it cannot be read, which the store has logged.
func firstPayload(ctx context.Context, t *store.Track, group uint64) []byte {
	for f, err := range t.Stored(ctx, group) {
		if err == nil {
			return f.Payload
		}
	}
	return nil
}

// advance goes on to the next frame, and reports whether there is one.
func (in *input) advance() (ok bool) {
	in.frame, ok = in.next()
	return ok
}

// time returns the decode time of the frame.
func (in *input) time() time.Duration { return hlsindex.Time(in.frame.DTS, in.Timescale) }

// follows reports whether the track has replaced another at a change of format.
func (in *input) follows(o *input) bool {
	return in.Video == o.Video && in.source.Time(in.extent.MinTime) > o.source.Time(o.extent.MaxTime)
}

// frames yields what can be read of some groups. The author of the index lists the rest as gaps.
func frames(ctx context.Context, t *store.Track, groups []store.Group, init *cmaf.Init) iter.Seq[hlsindex.Frame] {
	return func(yield func(hlsindex.Frame) bool) {
		lost := t.MayHaveLost()
		for i, g := range groups {
			var unused uint64
			if i > 0 && t.Sparse() && !lost(groups[i-1].Number+1, g.Number-1) {
				unused = g.Number - groups[i-1].Number - 1
			}
			reader, index := container.NewReader(init), 0
			for f, err := range t.Stored(ctx, g.Number) {
				var samples []cmaf.Sample
				if err == nil {
					samples, err = reader.Samples(nil, container.Frame{Index: index, Timestamp: f.Timestamp, Timescale: t.Info.Timescale, Payload: f.Payload})
				}
				if err != nil {
					break
				}
				for piece := range hlsindex.Pieces(g.Number, index, len(f.Payload), init.Timescale, samples) {
					if piece.BeginsGroup() {
						piece.Unused = unused
					}
					if !yield(piece) {
						return
					}
				}
				index++
			}
			if ctx.Err() != nil {
				return
			}
		}
	}
}
