package store

import (
	"cmp"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// maxSpans bounds the spans of a run; the oldest are forgotten.
const maxSpans = timeline.MaxRunSpans

// TimelineID names the timeline that the run joined last. A run that never joined one, as in 0.3.0, is a timeline of its own.
func (r *Run) TimelineID() string { return cmp.Or(r.snapshot().Timeline, r.ID) }

// Joined reports whether the run has been made part of a timeline.
func (r *Run) Joined() bool { return r.snapshot().Timeline != "" }

// Siblings returns all runs of its broadcast, the oldest first.
func (r *Run) Siblings() []*Run { return r.store.Runs(r.Broadcast) }

// Join makes the run part of a timeline, which has none of its media until PutSpan is called. Save stores that.
func (r *Run) Join(id string) {
	earlier := r.Spans()
	r.update(func() { r.state.Timeline, r.state.Spans = id, earlier })
}

// PutSpan adds a span to the run, or replaces its last one. After an error the change holds, and is stored later.
func (r *Run) PutSpan(s timeline.Span) error {
	r.update(func() {
		spans := r.state.Spans
		if n := len(spans); n > 0 && spans[n-1].SamePlace(s) {
			spans = spans[:n-1]
		}
		r.state.Timeline, r.state.Spans = s.Timeline, append(slices.Clone(spans[max(len(spans)+1-maxSpans, 0):]), s)
	})
	r.notifySiblings()
	return r.Save()
}

func (r *Run) notifySiblings() {
	for _, other := range r.Siblings() {
		other.notify()
	}
}

// Spans returns the times for which the run was on the air, the oldest first. Retention does not change them.
func (r *Run) Spans() []timeline.Span {
	state := r.snapshot()
	spans := slices.Clone(state.Spans)
	if state.Timeline == "" {
		if _, _, media := r.Span(); !media {
			return nil
		}
		s := timeline.First(r.ID, r.ID, cmp.Or(state.Source, r.ID))
		if s.Open, s.Ended = !state.Ended, state.Ended; s.Ended {
			s.To = r.MediaEnd()
		}
		spans = append(spans, s)
	}
	spans = r.overrule(spans, cmp.Or(state.Timeline, r.ID))
	for i, s := range spans {
		if s.Entry == (timeline.Entry{}) {
			spans[i].From = r.Zero()
		}
	}
	return spans
}

// MediaEnd returns a timestamp just after that of the run's last frame.
func (r *Run) MediaEnd() time.Duration {
	_, last, _ := r.Span()
	return max(last, last+time.Millisecond) // it may overflow
}

// Timeline returns the spans of one timeline of a broadcast, in order.
func (s *Store) Timeline(broadcast, id string) (spans []timeline.Span) {
	for _, r := range s.Runs(broadcast) {
		if r.TimelineID() == id || len(r.snapshot().Spans) > 0 {
			spans = append(spans, slices.DeleteFunc(r.Spans(), func(s timeline.Span) bool { return s.Timeline != id })...)
		}
	}
	slices.SortFunc(spans, func(a, b timeline.Span) int { return cmp.Compare(a.Number, b.Number) })
	return spans
}

// Current reports whether the run belongs to the newest timeline of its broadcast.
func (r *Run) Current() bool {
	newest := r.store.Run(r.Broadcast, "")
	return newest != nil && newest.TimelineID() == r.TimelineID()
}

// Newest returns the one of some runs of a broadcast that was on the air last; nil = there are none.
func Newest(runs []*Run) (newest *Run) {
	for _, r := range runs {
		if newest == nil || r.aired() >= newest.aired() {
			newest = r
		}
	}
	return newest
}

// aired orders runs by when they were last on the air.
func (r *Run) aired() int64 {
	if aired := r.snapshot().Aired; aired != 0 {
		return aired
	}
	return max(r.started, r.Extent().Last)
}
