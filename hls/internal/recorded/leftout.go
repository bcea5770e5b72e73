package recorded

import (
	"fmt"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// This file logs and counts the runs that the playlists of a timeline lack. Players reload their playlists, so a recording reports
// each run once.

// errNoSegment says that the index of a run lists nothing, or was not recorded.
var errNoSegment = fmt.Errorf("the run has no segment: %w", message.ErrNotFound)

// reportUnindexed reports a span whose run has no HLS index.
func (r *Recording) reportUnindexed(s timeline.Span) {
	if r.noteLeftOut(s) {
		r.Host.Counts.UnindexedRuns.Add(1)
		r.Warn("unindexed run", "run left out of a recording's playlist: it has no HLS index", "run", s.Run, "cure", "use the clip")
	}
}

// reportUnavailable reports a span whose run no archive announces or opens.
func (r *Recording) reportUnavailable(s timeline.Span) {
	if r.noteLeftOut(s) {
		r.Host.Counts.UnavailableRuns.Add(1)
		r.Warn("unavailable run", "run left out of a recording's playlist: no archive offers it", "run", s.Run,
			"cure", "unless it was deleted, check the archive and archive.url")
	}
}

// reportIncompatible reports the spans that a finished playlist lacks because their codecs are not those of its first.
func (r *Recording) reportIncompatible(spans []Span, first Span) {
	for _, s := range spans {
		if r.noteLeftOut(s.Span) {
			r.Host.Counts.IncompatibleRuns.Add(1)
			r.Warn("codecs", "the playlist of a recording begins after a change of codec", "run", first.Run, "cure", "ask for earlier parts with ?at=")
		}
	}
}

// noteLeftOut notes that playlists lack the run of a span, and reports whether that is news. An open span may yet be listed.
func (r *Recording) noteLeftOut(s timeline.Span) bool {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	if s.Open || r.leftOut[s.Run] {
		return false
	}
	r.leftOut[s.Run] = true
	return true
}
