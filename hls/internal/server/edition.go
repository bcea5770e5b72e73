package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/dateranges"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/recorded"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// edition is a recorded timeline up to one of its ends, or a single run. A playlist that has ended must not change (RFC 8216bis,
// section 6.2.1), so a recording that goes on afterwards has other URLs.
type edition struct {
	spans   []recorded.Span
	events  map[string][]*dateranges.Event // by run
	ended   bool
	version string             // differs whenever the playlists may
	changed [2]<-chan struct{} // one of them is closed when the version may have changed
}

// answerRecording returns a playlist of the recording r, or of its timeline.
func (s *Service) answerRecording(ctx context.Context, r *run, q request, query string) (response, error) {
	if q.kind == multivariantFile {
		return s.answerVariants(ctx, r, q)
	}
	d, valid := parseDirectives(query)
	var timeout <-chan time.Time
	for {
		e, err := s.edition(ctx, r, q)
		if err != nil {
			return response{}, err
		}
		v := r.view(e, q)
		m := &v.media
		if len(m.Segments) == 0 {
			return response{}, errNotFound
		}
		if valid = valid && d.sequence <= m.Next()+1; !valid || d.metBy(m) {
			return d.answer(m, valid, v.document(d.skip))
		}
		if timeout == nil {
			timeout = time.After(3 * m.Target)
		}
		if err := e.await(ctx, timeout); err != nil {
			return response{}, err
		}
	}
}

// answerVariants returns the multivariant playlist of a run, or with q.timeline that of the newest timeline of its broadcast.
func (s *Service) answerVariants(ctx context.Context, r *run, q request) (response, error) {
	t, err := r.awaitTimeline(ctx)
	if q.timeline {
		r, t, err = s.newestTimeline(ctx, q)
	}
	if err != nil {
		return response{}, err
	}
	var index playlist.Index
	q.run = r.recording
	if last, ok := timeline.Last(t.Spans, nil); q.timeline && ok {
		q.edition, q.finished = last.LastEdition(), last.Ended
		index.Folder, index.File = fmt.Sprintf("%s~%d/", q.run, q.edition), playlistName(q.finished, 0)
	} else {
		if q.timeline || q.narrowed {
			q.timeline, index.Folder = false, q.run+"/"
		}
		q.edition = max(len(t.Editions(q.run))-1, 0)
		if _, q.finished, err = r.spansOf(ctx, q); err != nil {
			return response{}, err
		}
		index.File = playlistName(q.finished, q.edition)
	}
	e, err := s.edition(ctx, r, q)
	if err != nil {
		return response{}, err
	}
	v := r.view(e, q)
	if index.Variants, index.Independent = v.variants, v.independent; len(index.Variants) == 0 {
		return response{}, errLate
	}
	return response{playlist: newDocument(index.Bytes), maxAge: index.Variants[0].HLS.Target() / 2}, nil
}

// newestTimeline returns the run that was on the air last, and its timeline. Any announced run can tell which that is, and stands
// in for it if it has no HLS.
func (s *Service) newestTimeline(ctx context.Context, q request) (r *run, t *timeline.Timeline, err error) {
	read := func(id string) (r *run, t *timeline.Timeline, err error) {
		if r, err = s.recordingOf(ctx, q, id); err == nil {
			t, err = r.awaitTimeline(ctx)
		}
		return r, t, err
	}
	err = errNotFound
	for id := range s.announcedRuns(q.broadcast) {
		if r, t, err = read(id); !absent(err) {
			break
		}
	}
	if err == nil && t.Newest != "" {
		if newest, later, err := read(t.Newest); !absent(err) {
			return newest, later, err
		}
	}
	return r, t, err
}

// absent reports whether an error says that a run is not announced, or has no HLS.
func absent(err error) bool { return errors.Is(err, errNotFound) || errors.Is(err, errNoCMAF) }

func (s *Service) recordingOf(ctx context.Context, q request, id string) (*run, error) {
	q.run = id
	if _, err := s.announcedRecording(ctx, q); err != nil {
		return nil, err
	}
	return s.find(q)
}

// wholeRun returns a span with all of a run, up to the end that followed so many continuations.
func (r *run) wholeRun(ctx context.Context, t *timeline.Timeline, continuations int) (whole timeline.Span, err error) {
	whole = timeline.First("", r.recording, r.recording)
	switch editions := t.Editions(r.recording); {
	case continuations < len(editions) && editions[continuations].HLS != nil:
		whole.Open, whole.HLS.Ends = editions[continuations].Open, editions[continuations].HLS.Ends
	case continuations == max(len(editions)-1, 0):
		err = r.await(ctx, func() bool { whole.Open = !r.catalog.Ended; return r.settled })
	default:
		err = errNotFound
	}
	return whole, err
}

// edition returns what a request for a playlist is about. For a finished playlist it waits until all segments are known.
func (s *Service) edition(ctx context.Context, r *run, q request) (*edition, error) {
	for timeout := time.After(startTimeout); ; {
		e, err := s.readEdition(ctx, r, q)
		if err != nil || !q.finished || e.ended {
			return e, err
		}
		if err := e.await(ctx, timeout); err != nil {
			return nil, err
		}
	}
}

func (s *Service) readEdition(ctx context.Context, r *run, q request) (*edition, error) {
	r.mu.Lock()
	e := &edition{version: fmt.Sprint(q.edition, r.version), changed: [2]<-chan struct{}{r.changed.Next()}}
	r.mu.Unlock()
	spans, ended, err := r.spansOf(ctx, q)
	if err == nil && q.finished && !ended {
		err = errNotFound
	}
	if err != nil {
		return nil, err
	}
	runs, failures := make([]*run, len(spans)), make([]error, len(spans))
	for i, span := range spans { // they load side by side
		runs[i], failures[i] = s.recordingOf(ctx, q, span.Run)
	}
	e.ended, e.events = ended, make(map[string][]*dateranges.Event)
	for i, span := range spans {
		if err = failures[i]; err == nil {
			err = e.add(ctx, runs[i], span)
		}
		// A playlist does without a run that is no longer announced, or has no segment. It waits for one that changes relays.
		if err != nil && !absent(err) {
			return nil, err
		}
	}
	if len(e.spans) == 0 {
		return nil, errNotFound
	}
	if all := len(e.spans); q.finished {
		if e.spans = recorded.Playable(e.spans); len(e.spans) < all {
			s.warn("codecs", "the playlist of a recording begins after a change of codec", "broadcast", q.broadcast, "run", e.spans[0].Run)
		}
	}
	return e, nil
}

// spansOf returns the spans that the playlist of a request lists, and whether no more will follow.
func (r *run) spansOf(ctx context.Context, q request) (spans []timeline.Span, ended bool, err error) {
	t, err := r.awaitTimeline(ctx)
	if err != nil {
		return nil, false, err
	}
	if !q.timeline {
		whole, err := r.wholeRun(ctx, t, q.edition)
		return []timeline.Span{whole}, !whole.Open, err
	}
	spans = slices.DeleteFunc(slices.Clone(t.Spans), func(s timeline.Span) bool { return s.Edition > q.edition })
	last, ok := timeline.Last(spans, nil)
	if !ok || last.LastEdition() < q.edition && len(spans) == len(t.Spans) {
		return nil, false, errNotFound
	}
	last = last.In(q.edition)
	spans[len(spans)-1] = last
	ended = last.Ended || len(spans) < len(t.Spans)
	spans = slices.DeleteFunc(spans, func(s timeline.Span) bool { return s.HLS == nil })
	if numbered, ok := timeline.Last(spans, nil); ok && !q.finished {
		spans = playlistSpans(spans, numbered)
	}
	return spans, ended, nil
}

// add appends a span with the playlists of its run.
func (e *edition) add(ctx context.Context, r *run, span timeline.Span) error {
	waited := r.await(ctx, func() bool { return (r.settled || r.allDrainedLocked()) && r.hasEventsLocked() })
	if err := cmp.Or(r.validate(), waited); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s := recorded.Span{Span: span}
	for _, x := range r.renditions {
		if !x.readyLocked() {
			continue
		}
		own := recorded.Rendition{Rendition: x.entry, Segments: x.media.Segments, Ended: x.media.Ended}
		if open := x.recordLocked(x.media.Next()); open != nil && !open.End {
			own.Open = x.segmentLocked(open, nil)
		}
		s.Renditions = append(s.Renditions, own)
	}
	if s.Renditions == nil {
		return errNotFound
	}
	slices.SortFunc(s.Renditions, func(a, b recorded.Rendition) int { return playlist.Compare(a.Rendition, b.Rendition) })
	if !s.Complete() && e.changed[1] == nil {
		e.ended, e.changed[1] = false, r.changed.Next()
	}
	e.events[span.Run] = r.recordedEventsLocked()
	e.spans, e.version = append(e.spans, s), fmt.Sprintf("%s %p:%d", e.version, r, r.version)
	return nil
}

func (e *edition) await(ctx context.Context, timeout <-chan time.Time) error {
	select {
	case <-e.changed[0]:
	case <-e.changed[1]:
	case <-timeout:
		return errLate
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return nil
}
