package inventory

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// joinTime is how long the recorder may take from deciding that a run continues a timeline to noting that in the run.
const joinTime = 2 * time.Second

// isOpen reports whether a run is on the air, or the next one could still continue its timeline.
func isOpen(run *store.Run) bool {
	return !run.Ended() || run.Silence(run.Now()) <= timeline.MaxBreak+joinTime
}

// partsOf returns what is stored of a run in each of its timelines, the oldest first. A run that has yet to join one has no parts.
func partsOf(run *store.Run, stored apitypes.RunSummary) []apitypes.TimelinePart {
	parts, spans := []apitypes.TimelinePart{}, run.Spans()
	if !run.Joined() && (stored.Bytes == 0 || !run.Ended()) {
		return parts
	}
	newest := run.TimelineID()
	var names []string
	for _, s := range spans {
		if s.Timeline != newest && !slices.Contains(names, s.Timeline) {
			names = append(names, s.Timeline)
		}
	}
	names = append(names, newest)
	for _, name := range names[max(len(names)-apitypes.MaxTimelineParts, 0):] {
		part := measure(run, stored, slices.DeleteFunc(slices.Clone(spans), func(s timeline.Span) bool { return s.Timeline != name }))
		part.Name, part.Open = name, name == newest && isOpen(run)
		parts = append(parts, part)
	}
	parts[len(parts)-1].LeftOutMs = leftOut(run, spans).Milliseconds()
	return parts
}

// leftOut returns how much media an ended run has after its last span. A twin that has continued the timeline has closed that span
// with what was in the bucket, and the lost archive uploads the rest when it returns.
func leftOut(run *store.Run, spans []timeline.Span) time.Duration {
	start, end, media := run.Span()
	last, ok := timeline.Last(spans, nil)
	if !ok || !media || last.Open || !run.Ended() {
		return 0
	}
	return max(end-max(last.To, start), 0)
}

// measure adds up what retention has left of some spans of a run.
func measure(run *store.Run, stored apitypes.RunSummary, spans []timeline.Span) apitypes.TimelinePart {
	part := apitypes.TimelinePart{First: stored.First, Last: stored.Last}
	start, end, media := run.Span()
	if !media {
		if catalog.OnlyData(catalog.Tracks(run.Catalogs())) { // data tracks have no common timestamps
			part.DurationMs = stored.Last.Sub(stored.First).Milliseconds()
		}
		return part
	}
	// Spans have no dates. The run's newest media has one, and its other frames arrived at the pace of their timestamps.
	newest := time.UnixMilli(run.LastMedia()).UTC()
	arrival := func(timestamp time.Duration) time.Time {
		return newest.Add(-min(end-timestamp, newest.Sub(stored.First))).Truncate(time.Millisecond)
	}
	var length time.Duration
	for _, s := range spans {
		from, to := max(s.From, start), min(s.To, end)
		if s.Open {
			to = end
		}
		if from >= to {
			continue
		}
		if length == 0 {
			part.PositionMs = max(s.Position+from-s.From, 0).Milliseconds()
			if from > start {
				part.First = arrival(from)
			}
		}
		length += to - from
		part.Last = arrival(to)
	}
	part.DurationMs = max(length, 0).Milliseconds() // a publisher's timestamps can overflow the sum
	return part
}
