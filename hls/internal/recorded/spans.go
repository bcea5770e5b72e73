package recorded

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// This file joins the playlists of runs into those of a timeline.

// MaxSegments bounds a playlist: 55 hours, at 2 s each. Beyond it the oldest are left out.
const MaxSegments = 100_000

// Span is a span of a timeline, with what is known of its run. Its HLS is not nil.
type Span struct {
	timeline.Span
	Renditions []Rendition // video first
	HasAAC     bool        // the run has a transcoder's AAC
}

// Rendition is a playlist of a whole run.
type Rendition struct {
	hlsindex.Rendition
	Segments []playlist.Segment // consecutive, and at least one
	Open     playlist.Segment   // the one after them, if it has a record
	Ended    bool
}

func (s Span) hasVideo() bool { return s.Renditions[0].Video }

func (s Span) rendition(name string) (Rendition, bool) {
	for _, r := range s.Renditions {
		if r.HLS.Name == name {
			return r, true
		}
	}
	return Rendition{}, false
}

// start returns where the span begins in a rendition. One that was not in the catalog then begins no earlier than the others.
func (s Span) start(r Rendition) timeline.Start {
	if start, ok := s.HLS.Starts[r.HLS.Name]; ok {
		return start
	}
	for _, other := range s.Renditions {
		if start, ok := s.HLS.Starts[other.HLS.Name]; ok && len(other.from(start)) > 0 {
			date := other.from(start)[0].Date
			i := sort.Search(len(r.Segments), func(i int) bool { return r.Segments[i].Date >= date })
			return timeline.Start{First: r.Segments[0].Sequence + uint64(i)}
		}
	}
	return timeline.Start{}
}

func (r Rendition) from(start timeline.Start) []playlist.Segment {
	first := r.Segments[0].Sequence
	return r.Segments[min(max(start.First, first)-first, uint64(len(r.Segments))):]
}

// end returns where the span ends in a rendition; ok is false if it takes all that follows its start.
func (s Span) end(r Rendition) (end timeline.End, ok bool) {
	end, ok = s.HLS.Ends[r.HLS.Name]
	return end, ok && !s.Open
}

// Complete reports whether all segments of the span are known.
func (s Span) Complete() bool {
	return !s.Open && !slices.ContainsFunc(s.Renditions, func(r Rendition) bool {
		end, ok := s.end(r)
		known := r.Segments[len(r.Segments)-1].Sequence
		if r.Open.Record != nil {
			known++
		}
		return !r.Ended && (!ok && len(s.HLS.Ends) == 0 || ok && known < end.Last)
	})
}

// segments returns what the span has of a rendition, with the numbers and the timestamps of the timeline.
func (s Span) segments(r Rendition) (own []playlist.Segment) {
	start := s.start(r)
	end, ends := s.end(r)
	if !ends && !s.Open && len(s.HLS.Ends) > 0 { // the run got the rendition later
		return nil
	}
	add := func(g playlist.Segment) {
		if ends && g.Sequence == end.Last && (end.Summary.Cut || g.Next == nil) {
			g = g.Until(&hlsindex.Record{Previous: end.Summary})
		}
		if r.Video && s.Number > 0 && g.Sequence == start.First {
			g = g.AfterDiscontinuity()
		}
		g.Record, g.File.Shift = s.HLS.Place(r.HLS.Name, g.Record), s.HLS.Shift
		own = append(own, g)
	}
	for _, g := range r.from(start) {
		if ends && g.Sequence > end.Last {
			break
		}
		add(g)
	}
	if ends && r.Open.Record != nil && r.Open.Sequence == end.Last && end.Last >= start.First {
		add(r.Open)
	}
	return own
}

// Growing returns a playlist that later spans and segments are appended to. Its spans must have renditions that fit each other.
func Growing(spans []Span, rendition string) (m playlist.Media) {
	for _, s := range spans {
		if r, ok := s.rendition(rendition); ok {
			m.Target = cmp.Or(time.Duration(s.HLS.Target)*time.Millisecond, r.HLS.Target())
			own := s.segments(r)
			if len(own) > 0 && len(m.Segments) > 0 && s.start(r).Sequence() == m.Next() {
				own = append(s.gapsBefore(own[0], m.Next(), m.Target), own...)
			}
			if len(own) > 0 && len(m.Segments) > 0 && own[0].Sequence != m.Next() { // a run between them is gone
				m.Segments = nil
			}
			m.Segments = trim(append(m.Segments, own...))
		}
		m.Reports = nil
		for _, r := range s.Renditions {
			if name := r.HLS.Name; name != rendition {
				m.Reports = append(m.Reports, playlist.Report{Name: name, Sequence: s.HLS.Place(name, r.Segments[len(r.Segments)-1].Record).Sequence})
			}
		}
		if !s.Complete() {
			break
		}
	}
	return m
}

// gapsBefore returns gaps in place of the span's segments from a sequence number up to the first that its run has. Without them the
// numbers would not continue those of the previous span, which would have to leave the playlist.
func (s Span) gapsBefore(first playlist.Segment, from uint64, target time.Duration) (gaps []playlist.Segment) {
	count := first.Sequence - from
	if count == 0 || count > MaxSegments {
		return nil
	}
	each := min(max((first.Start()-s.From)/time.Duration(count), time.Millisecond), target)
	for back := count; back > 0; back-- {
		r := *first.Record
		r.Sequence, r.Date = r.Sequence-back, r.Date-int64(back)*each.Milliseconds()
		gap := first
		gap.Record, gap.Duration, gap.Missing = &r, each, true
		gap.File = playlist.File{Sequence: first.File.Sequence - back, Shift: first.File.Shift}
		gaps = append(gaps, gap)
	}
	return gaps
}

// trim keeps the newest MaxSegments, and lets go of the others.
func trim(segments []playlist.Segment) []playlist.Segment {
	return slices.Delete(segments, 0, max(len(segments)-MaxSegments, 0))
}

// Variants returns each rendition that any of the spans has, as the last of them describes it.
func Variants(spans []Span) (all []playlist.Variant) {
	for _, r := range renditions(spans) {
		var segments []playlist.Segment
		for _, s := range spans {
			if own, ok := s.rendition(r.HLS.Name); ok {
				segments, r.Captions = append(segments, s.segments(own)...), r.Captions.Union(own.Captions)
			}
		}
		if len(segments) > 0 {
			all = append(all, playlist.Measure(r.Rendition, segments))
		}
	}
	return all
}

func renditions(spans []Span) (all []Rendition) {
	for _, s := range slices.Backward(spans) {
		for _, r := range s.Renditions {
			if _, known := (Span{Renditions: all}).rendition(r.HLS.Name); !known && len(all) < hlsindex.MaxRenditions {
				all = append(all, r)
			}
		}
	}
	return all
}

// Count returns about how many segments the playlist of a rendition has at most; 0 = there is no such rendition.
func Count(spans []Span, rendition string) (n int) {
	counted, found := make(map[string]bool), false
	for _, s := range spans {
		r, ok := s.rendition(rendition)
		if found = found || ok; !counted[s.Run] {
			counted[s.Run], n = true, n+max(len(r.Segments), len(s.Renditions[0].Segments)) // which can stand in for it
		}
	}
	if !found {
		return 0
	}
	return n
}
