package recorded

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay/position"
)

// Players cannot follow a change of codec, or one between video and audio alone, and a playlist has a bounded number of spans. A
// timeline is therefore served in parts, and the parameter "at" chooses one by a position within it.

// parseAt returns the position that a query names; nil = it names none, and is for the last part.
func parseAt(query string) (*time.Duration, error) {
	values, _ := url.ParseQuery(query) // like directives, what cannot be read counts as absent
	p, err := position.Parse(values.Get("at"))
	switch {
	case err != nil || p.FromEnd || !p.Date.IsZero():
		return nil, message.ErrBadPosition
	case !p.Set:
		return nil, nil
	}
	return &p.Offset, nil
}

// atQuery returns the query that asks for a position.
func atQuery(at *time.Duration) string {
	if at == nil {
		return ""
	}
	return "?at=" + strconv.FormatFloat(at.Seconds(), 'f', -1, 64)
}

// spansAround returns a timeline that has the spans around a position: t, or one of its pages, whose last span is marked as ended.
func (r *Recording) spansAround(ctx context.Context, t *timeline.Timeline, at *time.Duration) (*timeline.Timeline, error) {
	if at == nil {
		return t, nil
	}
	page, ok := t.PageAt(*at)
	if !ok {
		return t, nil
	}
	r.Mu.Lock()
	from := r.attached
	r.Mu.Unlock()
	if from == nil {
		return nil, message.ErrDetached
	}
	ctx, cancel := context.WithTimeoutCause(ctx, upstream.FetchTimeout, message.ErrLate)
	defer cancel()
	var read timeline.Timeline
	err := from.Media.Follow(ctx, page.Track(), func(_ uint64, _ int, frame []byte) (err error) {
		read, err = timeline.Parse(frame)
		return cmp.Or(err, feed.Done)
	})
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case !errors.Is(err, feed.Done):
		return nil, errors.Join(message.ErrDetached, err)
	case read.ID != t.ID || len(read.Spans) == 0:
		return nil, message.ErrNotFound
	}
	read.Spans[len(read.Spans)-1].Ended = true
	return &read, nil
}

// lastSpanFor returns the span whose edition has a position: the last of the timeline, unless its playlists have begun anew since.
// The span is then marked as ended.
func lastSpanFor(t *timeline.Timeline, at *time.Duration) (last timeline.Span, ok bool) {
	last, ok = timeline.Last(t.Spans, nil)
	if at == nil || last.Ended {
		return last, ok
	}
	for i, s := range t.Spans {
		if i > 0 && s.Position > *at && s.HLS != nil && s.HLS.Playlist == s.Number {
			last = t.Spans[i-1]
			last.Ended = true
			break
		}
	}
	return last, ok
}

// partAt returns the spans that one finished playlist can have around a position.
func partAt(spans []Span, at time.Duration) []Span {
	wanted := spans[0]
	for _, s := range spans {
		if s.Position <= at {
			wanted = s
		}
	}
	for rest, _ := SplitOffBriefAudio(spans); len(rest) > 0; {
		part := Playable(rest)
		if slices.ContainsFunc(part, func(s Span) bool { return s.Number == wanted.Number }) {
			return part
		}
		rest = rest[:len(rest)-len(part)]
	}
	return []Span{wanted}
}
