package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/media/timeline/splice"
)

// This file continues live playlists with the next publisher of their broadcast.

const (
	// announceTimeout is how long the first playlist waits for the replay of a broadcast that has others, or that lacks an index.
	announceTimeout = time.Second
	// planTimeout is how long a new publisher may take to bring the first segment of its span.
	planTimeout = 2 * indexTimeout
	// numberTimeout is how long playlists wait for the archive once this server could number a takeover itself. The archive has to
	// wait for its disk, and a stall is better than playlists that differ between servers from then on.
	numberTimeout = 8 * time.Second
)

// enter brings the timeline of a live run up to date with the publisher whose first catalog has arrived. It returns errReplaced if
// the playlists cannot go on.
func (r *run) enter(ctx context.Context, c hlsindex.Catalog, from sources) error {
	r.mu.Lock()
	current, begun := timeline.Last(r.spans, nil)
	archived, handedOver := r.archived, r.handedOver
	r.mu.Unlock()
	later := func(s timeline.Span) bool { return s.Timeline != current.Timeline || s.Number > current.Number }
	switch {
	case !begun:
		r.begin(c.Run, r.archivedSpans(ctx, c.Run, announceTimeout, indexTimeout, nil))
		return nil
	case handedOver:
		return errReplaced
	case current.Source != c.Run:
		return r.takeOver(ctx, c, from, later)
	case archived: // another publisher may have come and gone while this server had no relay
		spans := r.archivedSpans(ctx, c.Run, announceTimeout, numberTimeout, nil)
		if last, ok := timeline.Last(spans, nil); ok && last.Timeline == current.Timeline && later(last) {
			return r.continueWith(spans, nil)
		}
	}
	return nil
}

func (r *run) begin(id string, archived []timeline.Span) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.id, r.spans, r.archived = id, archived, archived != nil; !r.archived {
		r.spans = []timeline.Span{timeline.First("", id, id)}
	}
}

// takeOver adds the span of another publisher: as the archive has it, or else as this server finds it.
func (r *run) takeOver(ctx context.Context, c hlsindex.Catalog, from sources, later func(timeline.Span) bool) error {
	planning, cancel := context.WithTimeout(ctx, planTimeout)
	defer cancel()
	own, misfit, err := r.plan(planning, c, from)
	if errors.Is(err, context.DeadlineExceeded) {
		r.service.warn("takeover", "playlists end at a takeover", "broadcast", r.broadcast, "err", "the new publisher has sent no key frame in time")
		return errReplaced
	} else if err != nil {
		return err
	}
	r.mu.Lock()
	recorded := r.archived || len(r.replays) > 0
	r.mu.Unlock()
	var archived []timeline.Span
	if recorded {
		archived = r.archivedSpans(ctx, c.Run, numberTimeout, numberTimeout, later)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if !r.service.cfg.Index.Own {
		own = nil
	}
	if err = r.continueWith(archived, own); misfit != nil && err != nil {
		r.service.warn("misfit", "playlists end at a takeover", "broadcast", r.broadcast, "err", misfit,
			"cure", "give all encoders of a broadcast the same tracks, codecs and key frame interval")
	} else if err != nil {
		r.service.warn("takeover", "playlists end at a takeover", "broadcast", r.broadcast, "err", err)
	}
	return err
}

// plan returns the spans of the run with one for a new publisher. misfit says why that begins other playlists.
func (r *run) plan(ctx context.Context, c hlsindex.Catalog, from sources) (spans []timeline.Span, misfit, err error) {
	spans, takeover := r.closeSpan(c.Run)
	var tracks []string
	for _, x := range c.Renditions {
		tracks = append(tracks, x.Name)
	}
	entry, start, err := splice.Entry(ctx, from.media, tracks, takeover)
	if err != nil {
		return nil, nil, err
	}
	last := spans[len(spans)-1]
	next := last.Next(c.Run, c.Run, entry, start)
	heads, err := splice.Heads(ctx, from.index, c.Renditions, next, spans)
	if err != nil {
		return nil, nil, err
	}
	next.HLS, misfit = last.HLS.Next(next.Number, heads)
	return append(spans[max(len(spans)+1-timeline.MaxSpans, 0):], next), misfit, nil
}

// closeSpan returns the spans of the run if the last one ends with what this server has, and how the run next follows.
func (r *run) closeSpan(next string) (spans []timeline.Span, t splice.Takeover) {
	r.mu.Lock()
	defer r.mu.Unlock()
	spans = slices.Clone(r.spans)
	last, ends := &spans[len(spans)-1], make(map[string]timeline.End)
	for _, x := range r.renditions {
		if x.readyLocked() {
			end := x.endOfLocked(true)
			ends[x.field.Name], last.To = end, max(last.To, time.Duration(end.Time)*time.Millisecond)
		}
	}
	last.Open, last.HLS = false, last.HLS.Close(ends)
	if earlier, ok := timeline.Last(spans, func(s timeline.Span) bool { return s.Source == next }); ok {
		t.Floor = earlier.To
		t.LeftOut = func(err error) {
			r.service.warn("return", "frames left out of the timeline", "broadcast", r.broadcast, "err", err)
		}
	}
	if heard := r.heard.Load(); heard != 0 {
		t.Since = time.Unix(0, heard)
	}
	return spans, t
}

// continueWith takes the archive's spans if they agree with what is listed already, or else this server's own. Either may be nil.
func (r *run) continueWith(archived, own []timeline.Span) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	current := r.spans[len(r.spans)-1]
	spans, i := r.reconcileLocked(archived)
	agreed := spans != nil
	if !agreed {
		spans, i = own, len(own)-2
	}
	switch {
	case r.handedOver:
		return fmt.Errorf("%w, and the name has passed to another stream", errReplaced)
	case spans == nil:
		return fmt.Errorf("%w, no archive continues the playlists, and index.own is off", errReplaced)
	case spans[len(spans)-1].HLS.Playlist != current.HLS.Playlist:
		return errReplaced
	case !agreed && (r.archived || len(r.replays) > 0):
		r.service.warn("own timeline", "the archive has not numbered a takeover in time; other servers may have other playlists",
			"broadcast", r.broadcast, "cure", "check the archive, and have the CDN ask one server for playlists")
	}
	r.renditions = slices.DeleteFunc(r.renditions, func(x *rendition) bool { return !x.readyLocked() })
	for _, x := range r.renditions {
		end := spans[i].HLS.Ends[x.field.Name]
		x.truncateLocked(end.Last+uint64(current.HLS.Starts[x.field.Name].Offset), end.Summary)
	}
	r.spans, r.id, r.archived, r.continued = spans, spans[len(spans)-1].Source, agreed, true
	r.service.counts.takeovers.Add(1)
	return nil
}

// reconcileLocked returns the archive's spans and the index of the one that has been served so far; nil = they contradict the
// playlists. This server may have seen a few more frames before the takeover than the archive, and keeps a segment that it has completed.
func (r *run) reconcileLocked(archived []timeline.Span) (spans []timeline.Span, i int) {
	current := r.spans[len(r.spans)-1]
	i = slices.IndexFunc(archived, func(s timeline.Span) bool { return s.Source == current.Source && s.Number == current.Number })
	if i < 0 || i == len(archived)-1 || !archived[i].HLS.SameStart(*current.HLS) {
		return nil, 0
	}
	ends := maps.Clone(archived[i].HLS.Ends)
	for _, x := range r.renditions {
		if !x.readyLocked() {
			continue
		}
		end, ok := ends[x.field.Name]
		switch listed := x.endOfLocked(false); {
		case !ok || int64(listed.Last) > int64(end.Last):
			return nil, 0
		case listed.Last == end.Last:
			end.Summary = listed.Summary
		}
		ends[x.field.Name] = end
	}
	spans = slices.Clone(archived)
	spans[i].HLS = spans[i].HLS.Close(ends)
	return spans, i
}
