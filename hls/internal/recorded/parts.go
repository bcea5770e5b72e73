package recorded

import (
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay/position"
)

// Players cannot follow a change of codec, or one between video and audio alone. A timeline that has such changes is therefore
// served in parts, and the parameter "at" chooses one by a position within it.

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
