package live

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/media/timeline/splice"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// This file continues live playlists with the next publisher of their broadcast.

const (
	// announceTimeout is how long the first playlist waits for the replay of a broadcast that has others, or that lacks an index.
	announceTimeout = time.Second
	// planTimeout is how long a new publisher may take to bring the first segment of its span.
	planTimeout = 2 * upstream.IndexTimeout
	// numberTimeout is how long playlists wait for the archive once this server could number a takeover itself. The archive has to
	// wait for its disk, and a stall is better than playlists that differ between servers from then on.
	numberTimeout = 8 * time.Second
)

// number brings the spans up to date with the publisher whose first catalog has arrived. It returns errReplaced if
// the playlists cannot go on.
func (st *Stream) number(ctx context.Context, c hlsindex.Catalog, from upstream.Sources) error {
	st.Mu.Lock()
	current, begun := timeline.Last(st.spans, nil)
	numberer, handedOver := st.numberer, st.handedOver
	st.Mu.Unlock()
	later := func(s timeline.Span) bool { return s.Timeline != current.Timeline || s.Number > current.Number }
	switch {
	case !begun:
		st.begin(c.Run, st.archivedSpans(ctx, c.Run, announceTimeout, upstream.IndexTimeout, nil))
		return nil
	case handedOver:
		return errReplaced
	case current.Source != c.Run:
		return st.takeOver(ctx, c, from, later)
	case numberer == archiveNumbers: // another publisher may have come and gone while this server had no relay
		spans := st.archivedSpans(ctx, c.Run, announceTimeout, numberTimeout, nil)
		if last, ok := timeline.Last(spans, nil); ok && last.Timeline == current.Timeline && later(last) {
			return st.continueWith(spans, nil)
		}
	}
	return nil
}

func (st *Stream) begin(id string, archived []timeline.Span) {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	st.id, st.spans, st.numberer = id, archived, archiveNumbers
	if archived == nil {
		st.spans, st.numberer = []timeline.Span{timeline.First("", id, id)}, indexNumbers
	}
}

// takeOver adds the span of another publisher: as the archive has it, or else as this server finds it.
func (st *Stream) takeOver(ctx context.Context, c hlsindex.Catalog, from upstream.Sources, later func(timeline.Span) bool) error {
	planning, cancel := context.WithTimeout(ctx, planTimeout)
	defer cancel()
	own, misfit, err := st.plan(planning, c, from)
	if errors.Is(err, context.DeadlineExceeded) {
		st.Warn("takeover", "playlists end at a takeover", "err", "the new publisher has sent no key frame in time")
		return errReplaced
	} else if err != nil {
		return err
	}
	st.Mu.Lock()
	recorded := st.recordedLocked()
	st.Mu.Unlock()
	var archived []timeline.Span
	if recorded {
		archived = st.archivedSpans(ctx, c.Run, numberTimeout, numberTimeout, later)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if !st.index.Own() {
		own = nil
	}
	if err = st.continueWith(archived, own); misfit != nil && err != nil {
		st.Warn("misfit", "playlists end at a takeover", "err", misfit,
			"cure", "give all encoders of a broadcast the same tracks, codecs and key frame interval")
	} else if err != nil {
		st.Warn("takeover", "playlists end at a takeover", "err", err)
	}
	return err
}

// recordedLocked reports whether an archive is expected to number the next takeover.
func (st *Stream) recordedLocked() bool { return st.numberer == archiveNumbers || len(st.replays) > 0 }

// plan returns the spans of the stream with one for a new publisher. misfit says why that begins other playlists.
func (st *Stream) plan(ctx context.Context, c hlsindex.Catalog, from upstream.Sources) (spans []timeline.Span, misfit, err error) {
	spans, takeover := st.closeSpan(c.Run)
	var tracks []string
	for _, x := range c.Renditions {
		tracks = append(tracks, x.Name)
	}
	entry, start, err := splice.Entry(ctx, from.Media, tracks, takeover)
	if err != nil {
		return nil, nil, err
	}
	last := spans[len(spans)-1]
	next := last.Next(c.Run, c.Run, entry, start)
	heads, err := splice.Heads(ctx, from.Index, c.Renditions, next, spans)
	if err != nil {
		return nil, nil, err
	}
	next.HLS, misfit = last.HLS.Next(next.Number, heads)
	return append(spans[max(len(spans)+1-timeline.MaxSpans, 0):], next), misfit, nil
}

// closeSpan returns the spans of the stream if the last one ends with what this server has, and how the run next follows.
func (st *Stream) closeSpan(next string) (spans []timeline.Span, t splice.Takeover) {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	spans = slices.Clone(st.spans)
	last, ends := &spans[len(spans)-1], make(map[string]timeline.End)
	for _, x := range st.renditions {
		if x.ReadyLocked() {
			end := x.endOfLocked(true)
			ends[x.Field.Name], last.To = end, max(last.To, time.Duration(end.Time)*time.Millisecond)
		}
	}
	last.Open, last.HLS = false, last.HLS.Close(ends)
	if earlier, ok := timeline.Last(spans, func(s timeline.Span) bool { return s.Source == next }); ok {
		t.Floor = earlier.To
		t.LeftOut = func(err error) {
			st.Warn("return", "frames left out of the timeline", "err", err)
		}
	}
	if heard := st.heard.Load(); heard != 0 {
		t.Since = time.Unix(0, heard)
	}
	return spans, t
}

// continueWith takes the archive's spans if they agree with what is listed already, or else this server's own. Either may be nil.
func (st *Stream) continueWith(archived, own []timeline.Span) error {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	current := st.spans[len(st.spans)-1]
	spans, i := st.reconcileLocked(archived)
	numberer := archiveNumbers
	if spans == nil {
		spans, i, numberer = own, len(own)-2, serverNumbers
	}
	switch {
	case st.handedOver:
		return fmt.Errorf("%w, and the name has passed to another stream", errReplaced)
	case spans == nil:
		return fmt.Errorf("%w, no archive continues the playlists, and index.own is off", errReplaced)
	case spans[len(spans)-1].HLS.Playlist != current.HLS.Playlist:
		return errReplaced
	case numberer == serverNumbers && st.recordedLocked():
		st.Warn("own timeline", "the archive has not numbered a takeover in time; other servers may have other playlists",
			"cure", "check the archive, and have the CDN ask one server for playlists")
	}
	st.renditions = st.renditions.Ready()
	for _, x := range st.renditions {
		end := spans[i].HLS.Ends[x.Field.Name]
		x.truncateLocked(end.Last+uint64(current.HLS.Starts[x.Field.Name].Offset), end.Summary)
	}
	st.spans, st.id, st.numberer = spans, spans[len(spans)-1].Source, numberer
	st.takeovers++
	st.Host.Counts.Takeovers.Add(1)
	return nil
}

// reconcileLocked returns the archive's spans and the index of the one that has been served so far; nil = they contradict the
// playlists. This server may have seen a few more frames before the takeover than the archive, and keeps a segment that it has completed.
func (st *Stream) reconcileLocked(archived []timeline.Span) (spans []timeline.Span, i int) {
	current := st.spans[len(st.spans)-1]
	i = slices.IndexFunc(archived, func(s timeline.Span) bool { return s.Source == current.Source && s.Number == current.Number })
	if i < 0 || i == len(archived)-1 || !numberedAlike(st.spans, archived) {
		return nil, 0
	}
	ends := maps.Clone(archived[i].HLS.Ends)
	for _, x := range st.renditions {
		if !x.ReadyLocked() {
			continue
		}
		end, ok := ends[x.Field.Name]
		switch listed := x.endOfLocked(false); {
		case !ok || int64(listed.Last) > int64(end.Last):
			return nil, 0
		case listed.Last == end.Last:
			end.Summary = listed.Summary
		}
		ends[x.Field.Name] = end
	}
	spans = slices.Clone(archived)
	spans[i].HLS = spans[i].HLS.Close(ends)
	return spans, i
}

// numberedAlike reports whether the spans that two timelines both have give their segments the same numbers and
// timestamps. The last one does not tell: after takeovers that a server has numbered itself, it can agree by chance.
func numberedAlike(own, archived []timeline.Span) bool {
	for _, a := range own {
		for _, b := range archived {
			if a.Number == b.Number && (a.Source != b.Source || !a.HLS.SameStart(*b.HLS)) {
				return false
			}
		}
	}
	return true
}

// archivedSpans returns the spans of a live playlist once an archive has numbered the one of a publisher, and want accepts that;
// nil = it has not. It waits for the replay up to appear, and then for the span up to number.
func (st *Stream) archivedSpans(ctx context.Context, id string, appear, number time.Duration, want func(timeline.Span) bool) (spans []timeline.Span) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	timeout, deadline := time.AfterFunc(appear, cancel), time.Now().Add(number)
	defer timeout.Stop()
	take := func(t timeline.Timeline, _ int) error {
		last, _ := timeline.Last(t.Spans, nil)
		if last.Source == id && last.HLS != nil && (last.Open || last.Ended) && (want == nil || want(last)) {
			spans = upstream.PlaylistSpans(t.Spans, last)
		} else if !last.Ended || t.Newest != last.Run || want != nil {
			return nil
		}
		return feed.Done
	}
	for st.Host.NewestRun(st.Broadcast) != "" {
		recorded, err := st.Host.LookUp(st.Host.ReplayOf(st.Broadcast, id))
		if err == nil {
			timeout.Reset(time.Until(deadline))
			err = upstream.FollowTimeline(ctx, recorded, take)
		}
		// An archive of 0.3.0 has no such track.
		if errors.Is(err, feed.Done) || errors.Is(err, moq.ErrNotFound) || timing.Sleep(ctx, upstream.RetryPeriod/5) != nil {
			break
		}
	}
	return spans
}
