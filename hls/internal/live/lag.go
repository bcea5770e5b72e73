package live

import (
	"context"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// Relays do not switch publishers at the same instant, and a CDN sends a viewer's requests to any server. This file
// answers for files that another server has listed around a takeover.

// awaitTakeover waits while the timeline in the replay of a run has a span that this server has not reached yet.
func (st *Stream) awaitTakeover(ctx context.Context, run string) {
	st.Mu.Lock()
	current, _ := timeline.Last(st.spans, nil)
	follows := st.numberer == archiveNumbers && st.state != ended
	st.Mu.Unlock()
	if !follows {
		return
	}
	next, ok := timeline.Last(st.archivedTimeline(run).Spans, func(s timeline.Span) bool {
		return s.Timeline == current.Timeline && s.Number > current.Number
	})
	if !ok {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, numberTimeout)
	defer cancel()
	_ = st.Await(ctx, func() bool { return st.spans[len(st.spans)-1].Number >= next.Number }) // the caller looks again
}

// archivedTimeline returns the timeline that the replay of a run has now; the zero value = it has none. Requests share
// one reading, since all viewers ask for a stale hint at once.
func (st *Stream) archivedTimeline(run string) timeline.Timeline {
	recorded, err := st.Host.LookUp(st.Host.ReplayOf(st.Broadcast, run))
	if err != nil {
		return timeline.Timeline{}
	}
	newest, _, _ := st.timelines.Do(run, func() (any, error) {
		ctx, cancel := context.WithTimeout(st.Ctx, announceTimeout)
		defer cancel()
		var first timeline.Timeline
		err := upstream.FollowTimeline(ctx, recorded, func(t timeline.Timeline, _ int) error {
			first = t
			return feed.Done
		})
		return first, err
	})
	return newest.(timeline.Timeline)
}

// locate returns the number that the segment of a request has in the playlist. If the segment comes after the end of
// its run's span, the run may have come back at another server.
func (x *rendition) locate(ctx context.Context, q message.Request) (sequence uint64, ok bool) {
	st := x.stream
	st.Mu.Lock()
	span, _ := x.spanOfLocked(q.Run, q.Media.Sequence)
	beyond := span.HLS != nil && span.Number < st.spans[len(st.spans)-1].Number &&
		q.Media.Sequence > span.HLS.Ends[x.Field.Name].Last
	st.Mu.Unlock()
	if beyond {
		st.awaitTakeover(ctx, q.Run)
	}
	st.Mu.Lock()
	defer st.Mu.Unlock()
	return x.sequenceOfLocked(q.Run, q.Media.Sequence)
}

// spanStartLocked returns the number of the first segment of the current span.
func (x *rendition) spanStartLocked() uint64 {
	spans := x.stream.spans
	return spans[len(spans)-1].HLS.Starts[x.Field.Name].Sequence()
}

// awaitSpan waits until the playlist has begun the span of the current publisher, if a file may be in that.
func (x *rendition) awaitSpan(ctx context.Context, mayHave func(start uint64) bool) {
	_, _ = x.Await(ctx, func(m *playlist.Media) bool { // the caller finds out what is there
		start := x.spanStartLocked()
		return m.Ended || m.Next() > start || m.Next() == start && len(m.Open) > 0 || !mayHave(start)
	})
}

// otherCut returns this server's name for the file of a request, if the two differ only in where a takeover has cut the
// segment. A server keeps a segment that it completed before its relay switched, and others lack its last frames.
// Players do better with the other cut than with a 404, and a redirection leaves each URL with one content.
func (x *rendition) otherCut(ctx context.Context, s playlist.Segment, q message.Request) (name string, ok bool) {
	q.Media.Frames = s.FileOf(q.Part).Frames
	if checkFile(s, q) != nil {
		return "", false
	}
	if !x.endsSpan(s) {
		x.stream.awaitTakeover(ctx, q.Run)
	}
	return string(q.Media.Append(nil, q.Part)), x.endsSpan(s)
}

// endsSpan reports whether a segment is the last before a takeover.
func (x *rendition) endsSpan(s playlist.Segment) bool {
	x.stream.Mu.Lock()
	defer x.stream.Mu.Unlock()
	span, _, current := x.spanLocked(s.Sequence)
	return !current && span.HLS.Ends[x.Field.Name].Last == s.File.Sequence
}
