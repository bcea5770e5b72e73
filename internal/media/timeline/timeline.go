// Package timeline describes what was on the air under one name, once and in order, across takeovers and restarts.
//
// A timeline is a list of spans, each a part of one run. An archive writes it, stores each span with its run, and publishes the
// list in every replay. Without an archive, an HLS server keeps one for itself. docs/reference/timeline.md has the rules and the
// format. Package splice finds the ends of a span in the media.
package timeline

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// Track is the track of a replay that has a group for each version of its [Timeline].
	Track = "timeline.json"
	// MaxBreak is the longest time without media after which a run still continues the timeline of the previous one.
	MaxBreak = time.Minute
	// MaxSpans is how many of the newest spans that track lists, and how many a [Page] has.
	MaxSpans = 100
	// maxResumed and maxEarlier bound those fields of a span.
	maxResumed, maxEarlier = 1000, 4
	// maxDocument bounds a version, in bytes.
	maxDocument = 4 << 20
)

// Timeline is the content of [Track].
type Timeline struct {
	ID string `json:"id"`
	// Newest is the run of the broadcast that was on the air last. It may belong to a later timeline.
	Newest string `json:"newest"`
	// Spans are in order. Those of deleted runs are missing.
	Spans []Span `json:"spans"`
	// Pages have the earlier spans, in order.
	Pages []Page `json:"pages,omitempty"`
	// Own are those earlier spans whose run is that of the replay.
	Own []Span `json:"own,omitempty"`
}

// Span is the time from when a run came on the air until another one replaced it.
type Span struct {
	Timeline string `json:"timeline"` // its ID
	Number   int    `json:"number"`   // in the timeline, from 0
	Run      string `json:"run"`
	Source   string `json:"source"` // the ID by which the publisher knows the run

	// From and To are timestamps of the run's frames. To is not included, and is 0 while the span is open.
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
	// Position is where From lies in the timeline: the length of all earlier spans.
	Position time.Duration `json:"position_ns"`
	// Entry is the key frame at From. The first span of a timeline has none, and begins where its recording does.
	Entry Entry `json:"entry,omitzero"`

	Open  bool `json:"open,omitempty"`  // the run is on the air
	Ended bool `json:"ended,omitempty"` // the broadcast went off the air after it
	// Edition is how often the playlists of the recording had ended before the span: when the broadcast went off the air, or its
	// renditions did not fit. Resumed is how often the span itself has been continued after such an end.
	Edition int `json:"edition,omitempty"`
	Resumed int `json:"resumed,omitempty"`

	HLS *Numbering `json:"hls,omitempty"` // nil = the run has no HLS index, or not yet
	// Earlier is what HLS was at the last few ends before the span was resumed.
	Earlier []*Numbering `json:"earlier,omitempty"`
}

// Entry is the group with which a span begins.
type Entry struct {
	Track string `json:"track"`
	Group uint64 `json:"group"`
}

// First returns the span with which a run begins a timeline.
func First(id, run, source string) Span {
	return Span{Timeline: id, Run: run, Source: source, Open: true, HLS: &Numbering{}}
}

// Next returns the span that follows a closed one.
func (s Span) Next(run, source string, entry Entry, from time.Duration) Span {
	next := Span{
		Timeline: s.Timeline, Number: s.Number + 1, Run: run, Source: source, From: from, Position: s.Position + s.Length(),
		Entry: entry, Open: true, Edition: s.LastEdition(),
	}
	if s.Ended {
		next.Edition++
	}
	return next
}

// Resume returns the last span of a timeline once its own run has come back.
func (s Span) Resume() Span {
	if s.Ended {
		s.Resumed, s.Earlier = min(s.Resumed+1, maxResumed), append(slices.Clone(s.Earlier[max(len(s.Earlier)+1-maxEarlier, 0):]), s.HLS)
	}
	s.Open, s.Ended, s.To = true, false, 0
	return s
}

// In returns the span as the playlists of an edition have it. Its HLS is nil if that is too long ago.
func (s Span) In(edition int) Span {
	if ago := s.LastEdition() - edition; ago > 0 {
		if s.Open, s.Ended, s.HLS = false, true, nil; ago <= len(s.Earlier) {
			s.HLS = s.Earlier[len(s.Earlier)-ago]
		}
	}
	return s
}

func (s Span) valid() bool {
	invalid := func(n *Numbering) bool { return n != nil && !n.valid() }
	return replay.ValidRun(s.Run) && replay.ValidRun(s.Source) && s.Edition >= 0 && s.Edition <= math.MaxInt32-maxResumed-1 &&
		s.Resumed >= 0 && s.Resumed <= maxResumed && len(s.Earlier) <= maxEarlier && !invalid(s.HLS) && !slices.ContainsFunc(s.Earlier, invalid)
}

// SamePlace reports whether two spans have the same number in the same timeline.
func (s Span) SamePlace(other Span) bool {
	return s.Timeline == other.Timeline && s.Number == other.Number
}

// Length is the time from From to To.
func (s Span) Length() time.Duration { return max(s.To-s.From, 0) }

// LastEdition is the edition of a timeline that ends with the span.
func (s Span) LastEdition() int { return s.Edition + s.Resumed }

// Last returns the last of some spans that match accepts; nil accepts all.
func Last(spans []Span, match func(Span) bool) (s Span, ok bool) {
	for i := len(spans) - 1; i >= 0; i-- {
		if match == nil || match(spans[i]) {
			return spans[i], true
		}
	}
	return s, false
}

// Editions returns the spans of a run, each as it was at every one of its ends, and as it is now.
func (t Timeline) Editions(run string) (all []Span) {
	for _, s := range slices.Concat(t.Own, t.Spans) {
		for edition := s.Edition; s.Run == run && edition <= s.LastEdition(); edition++ {
			all = append(all, s.In(edition))
		}
	}
	return all
}

// Parse reads a version of [Track].
func Parse(b []byte) (t Timeline, err error) {
	if len(b) > maxDocument {
		return t, fmt.Errorf("timeline: %d bytes, limit %d", len(b), maxDocument)
	}
	var doc struct { // package json discards what does not fit in an array
		Timeline
		Spans [MaxSpans + 1]*Span    `json:"spans"`
		Own   [MaxRunSpans + 1]*Span `json:"own"`
		Pages [maxPages]*Page        `json:"pages"`
	}
	if err := json.Unmarshal(b, &doc); err != nil {
		return t, fmt.Errorf("timeline: %w", err)
	}
	if t = doc.Timeline; !replay.ValidRun(t.Newest) || doc.Spans[MaxSpans] != nil || doc.Own[MaxRunSpans] != nil {
		return Timeline{}, errors.New("timeline: no newest run, or too many spans")
	}
	t.Spans, t.Own, t.Pages = upToNil(doc.Spans[:]), upToNil(doc.Own[:]), upToNil(doc.Pages[:])
	for _, s := range slices.Concat(t.Own, t.Spans) {
		if !s.valid() {
			return Timeline{}, fmt.Errorf("timeline: span %d is not valid", s.Number)
		}
	}
	return t, nil
}

// upToNil returns the values before the first nil.
func upToNil[T any](pointers []*T) (values []T) {
	for _, p := range pointers {
		if p == nil {
			break
		}
		values = append(values, *p)
	}
	return values
}

// Time converts a timestamp of a frame.
func Time(timestamp, timescale uint64) time.Duration {
	timescale = max(timescale, 1)
	seconds := float64(timestamp) / float64(timescale)
	if seconds >= float64(moq.Unlimited/time.Second) {
		return moq.Unlimited
	}
	fraction := float64(timestamp%timescale) / float64(timescale)
	return time.Duration(timestamp/timescale)*time.Second + time.Duration(fraction*float64(time.Second)+0.5)
}
