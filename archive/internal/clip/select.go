// Package clip presents a span of a run, or of a timeline of several runs, as an ordinary MP4 file.
//
// A clip is a view, not a copy. [Cut] reads the span once to build the sample tables, which come first in the file. The media
// is then read again, in small blocks, for whichever bytes a client wants. Only a short clip keeps its media in memory.
package clip

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	mediacatalog "github.com/moqmesh/moqmesh/internal/media/catalog"
)

// None, as the name of a track, leaves that kind out.
const None = "none"

// handover is how far apart the end of a track and the start of the one that replaces it can be, and likewise the starts of
// renditions that begin together.
const handover = time.Second

var (
	// ErrEmpty is the error for a span without a frame.
	ErrEmpty = errors.New("nothing is recorded in this span")
	// ErrContainer is the error for tracks whose container or codec cannot be read.
	ErrContainer = errors.New("no clip can be made of this track")
	// ErrTooLong is the error for a span with more than MaxSamples.
	ErrTooLong = errors.New("the span is too long for one clip")
)

// Request names a span of a run.
type Request struct {
	From, To time.Duration // timestamps; To is not included
	// Video and Audio name the tracks. "": the one that is there first, and of several the video with the highest bitrate and
	// the first audio.
	Video, Audio string
	// Partial leaves out what cannot be read, where Cut would otherwise fail.
	Partial bool
}

// candidate is a track with its first and last timestamp.
type candidate struct {
	*store.Track
	start, end time.Duration
	rate       float64
}

// choose returns the track of a kind for a request; nil = none. If another track takes over within the span, until is its start.
func choose(run *store.Run, kind, name string, req Request) (chosen *store.Track, until time.Duration, err error) {
	if name == None {
		return nil, req.To, nil
	}
	var all []candidate
	for _, t := range run.Tracks() {
		if e := t.Extent(); t.Format().Kind == kind && e.Groups > 0 && (name == "" || name == t.Name) {
			start, end := t.Time(e.MinTime), t.Time(e.MaxTime)
			all = append(all, candidate{t, start, end, float64(e.Bytes) / max(end-start, time.Second).Seconds()})
		}
	}
	if name != "" && len(all) == 0 {
		return nil, 0, fmt.Errorf("%w: the recording has no %s track %q", ErrEmpty, kind, name)
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(a.start, b.start) })
	listed := mediacatalog.Documents(run.Catalogs()).Entries()
	var best *candidate
	first := req.To
	for _, c := range all {
		start, next := max(c.start, req.From), c.successor(all, req.To)
		if c.end < req.From || next <= req.From || start >= req.To || start-first > handover {
			continue
		}
		if first = min(first, start); best == nil || c.beats(best, listed) {
			best, until = &c, next
		}
	}
	if best == nil {
		return nil, req.To, nil
	}
	return best.Track, until, nil
}

// beats reports whether c is the better default. Audio goes by the order of the catalog, or by name if that no longer has both.
func (c candidate) beats(o *candidate, listed []mediacatalog.Entry) bool {
	if c.Format().Kind == catalog.Video {
		return c.rate > o.rate
	}
	place := func(name string) int {
		return slices.IndexFunc(listed, func(e mediacatalog.Entry) bool { return e.Name == name })
	}
	if a, b := place(c.Name), place(o.Name); a >= 0 && b >= 0 {
		return a < b
	}
	return c.Name < o.Name
}

// successor returns when another of the sorted tracks takes over from c, or to if none does before.
func (c candidate) successor(all []candidate, to time.Duration) time.Duration {
	for _, o := range all {
		if o.Track != c.Track && o.start > c.start && o.end > c.end && o.start >= c.end-handover && c.Ended() {
			return min(o.start, to)
		}
	}
	for _, o := range all { // a rendition that goes on after this one has stopped
		if o.end-c.end > handover && c.Ended() {
			return min(c.end+time.Millisecond, to)
		}
	}
	return to
}

// formatOf returns the rendition for a group of a track, and the first later group that needs another; ok is false if none does.
func formatOf(t *store.Track, group uint64) (r mediacatalog.Rendition, next uint64, ok bool) {
	formats := t.Formats()
	i := max(len(formats)-1, 0)
	for i > 0 && formats[i].From > group {
		i--
	}
	if i+1 < len(formats) {
		next, ok = formats[i+1].From, true
	}
	if i < len(formats) {
		r = catalog.Rendition(t.Name, formats[i])
	}
	return r, next, ok
}
