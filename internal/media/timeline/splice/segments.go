package splice

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// lagTimeout is how long the other renditions may take to reach the first segment of the leading one.
const lagTimeout = 1500 * time.Millisecond

var errNoIndex = errors.New("the run has no HLS index")

// Heads returns the first segment that a span has of each rendition, beginning with the rendition of its entry. earlier are the
// spans before it.
func Heads(ctx context.Context, index feed.Source, renditions []hlsindex.Rendition, s timeline.Span, earlier []timeline.Span) ([]timeline.Head, error) {
	var heads []timeline.Head
	for _, r := range renditions {
		if r.HLS != nil {
			heads = append(heads, timeline.Head{Rendition: r, First: firstUnused(earlier, s.Source, r.HLS.Name)})
		}
	}
	if heads == nil {
		return nil, errNoIndex
	}
	i := max(slices.IndexFunc(heads, func(h timeline.Head) bool { return h.Name == s.Entry.Track }), 0)
	heads[0], heads[i] = heads[i], heads[0]
	_, lead, err := search(ctx, index, heads[0], func(r *hlsindex.Record) bool {
		if r.Track != s.Entry.Track { // the format has changed, before the entry or since
			return !r.Gap() && r.PTS >= s.From.Milliseconds()
		}
		return !r.Gap() && r.Group >= s.Entry.Group
	})
	if lead == nil {
		return nil, errors.Join(errNoMedia, err)
	}
	heads[0].First, heads[0].Record = lead.Sequence, lead
	var searching errgroup.Group
	for i := 1; i < len(heads); i++ {
		searching.Go(func() error {
			r, err := nearest(ctx, index, heads[i], lead.Date)
			if r != nil {
				heads[i].First, heads[i].Record = r.Sequence, r
			} else {
				heads[i].First = max(heads[i].First, hlsindex.FirstSequence)
			}
			return err
		})
	}
	return heads, cmp.Or(searching.Wait(), context.Cause(ctx))
}

// firstUnused returns the first segment of a run's rendition that no span has.
func firstUnused(spans []timeline.Span, source, rendition string) (first uint64) {
	for _, s := range spans {
		if s.Source != source || s.HLS == nil {
			continue
		}
		if end, ok := s.HLS.Ends[rendition]; ok {
			first = end.Last + 1
		}
	}
	return first
}

// nearest returns the segment that begins closest to a date; nil = the rendition has none.
func nearest(ctx context.Context, index feed.Source, h timeline.Head, date int64) (*hlsindex.Record, error) {
	ctx, cancel := context.WithTimeout(ctx, lagTimeout)
	defer cancel()
	before, after, err := search(ctx, index, h, func(r *hlsindex.Record) bool { return r.Date >= date-h.HLS.Shortest/2 })
	if after == nil && err != nil && ctx.Err() == nil {
		return nil, err
	}
	if after == nil || before != nil && date-before.Date < after.Date-date {
		return before, nil
	}
	return after, nil
}

// search returns the first segment that match accepts, and the one before it. It looks only at those that can begin a span.
func search(ctx context.Context, index feed.Source, h timeline.Head, match func(*hlsindex.Record) bool) (before, found *hlsindex.Record, err error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	err = index.Records(ctx, h.HLS.Track, func(_ uint64, records []*hlsindex.Record) {
		for _, r := range records {
			switch {
			case found != nil || r.Sequence < h.First || r.End || h.Video && !r.BeginsGroup():
			case match(r):
				found = r
				stop()
			default:
				before = r
			}
		}
	})
	return before, found, err
}

// Ends returns the last segment of each rendition of a replay whose run has ended.
func Ends(ctx context.Context, replay feed.Source, renditions []hlsindex.Rendition) map[string]timeline.End {
	ends := make(map[string]timeline.End)
	for _, r := range renditions {
		if r.HLS == nil {
			continue
		}
		if end, ok := endOf(ctx, replay, r); ok {
			ends[r.HLS.Name] = end
		}
	}
	return ends
}

func endOf(ctx context.Context, replay feed.Source, of hlsindex.Rendition) (end timeline.End, ok bool) {
	var complete, open *hlsindex.Record
	var indexGroup uint64
	_ = replay.Records(ctx, of.HLS.Track, func(group uint64, records []*hlsindex.Record) { // what cannot be read is not listed
		for _, r := range records {
			complete, open, indexGroup = open, r, group
		}
	})
	if open == nil {
		return end, false
	}
	if cut := cutOf(ctx, replay, of, open); cut.Frames > 0 {
		end = timeline.EndAt(of, open, cut)
	} else if complete != nil {
		end = timeline.EndAt(of, complete, open.Previous)
	} else {
		return end, false
	}
	end.IndexGroup = indexGroup
	return end, true
}

// cutOf describes the frames that were recorded of a segment whose publisher never completed it.
func cutOf(ctx context.Context, replay feed.Source, of hlsindex.Rendition, open *hlsindex.Record) (cut hlsindex.Summary) {
	init, err := cmaf.ParseInit(open.Init)
	if err != nil || open.Gap() {
		return cut
	}
	track, err := replay.Hold(open.Track)
	if err != nil {
		return cut
	}
	defer track.Close()
	span := hlsindex.NewSpan(*of.HLS, of.Video, open)
	for f, err := range track.Frames(ctx, init, open.Group, open.Frame, track.Recorded(ctx, open.Group)...) {
		if err != nil || span.MayEndAt(f.Frame) {
			break
		}
		if open.Compare(f.Frame) <= 0 {
			span.Add(f.Frame)
		}
	}
	return span.Cut()
}
