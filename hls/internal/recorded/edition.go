package recorded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/dateranges"
	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// edition is a recorded timeline up to one of its ends, or a single run. A playlist that has ended must not change (RFC 8216bis,
// section 6.2.1), so a recording that goes on afterwards has other URLs.
type edition struct {
	spans   []Span
	events  map[string][]*dateranges.Event // by run
	ended   bool
	version string             // differs whenever the playlists may
	changed [2]<-chan struct{} // one of them is closed when the version may have changed
}

// answerEdition returns a media playlist of the timeline, or one of the run that has ended.
func (r *Recording) answerEdition(
	ctx context.Context, q message.Request, query string, open Opener,
) (message.Response, error) {
	d, valid := message.ParseDirectives(query)
	var timeout <-chan time.Time
	for {
		e, err := r.edition(ctx, q, open)
		if err != nil {
			return message.Response{}, err
		}
		v := r.view(e, q)
		m := &v.media
		if len(m.Segments) == 0 {
			return message.Response{}, message.ErrNotFound
		}
		if valid = valid && d.Sequence <= m.Next()+1; !valid || d.MetBy(m) {
			return d.Answer(m, valid, v.document(d.Skip))
		}
		if timeout == nil {
			timeout = time.After(3 * m.Target)
		}
		if err := e.await(ctx, timeout); err != nil {
			return message.Response{}, err
		}
	}
}

// answerVariants returns the multivariant playlist of a run, or with q.Timeline that of its timeline. If the request names
// neither, that is the newest timeline of the broadcast.
func (r *Recording) answerVariants(ctx context.Context, q message.Request, open Opener) (message.Response, error) {
	t, err := r.awaitTimeline(ctx)
	base := "" // leads from the playlist's own folder to those of the runs
	if q.Timeline && !q.NamesRecording() {
		r, t, err = newestTimeline(ctx, r.Host.AnnouncedRuns(r.Broadcast), open)
	} else if q.Timeline {
		base = "../"
	}
	if err == nil && q.Timeline {
		t, err = r.spansAround(ctx, t, q.At)
	}
	if err != nil {
		return message.Response{}, err
	}
	var index playlist.Index
	q.Run = r.ID
	if last, ok := lastSpanFor(t, q.At); q.Timeline && ok {
		q.Edition, q.Finished = last.LastEdition(), last.Ended
		index.Folder, index.File = fmt.Sprintf("%s%s~%d/", base, q.Run, q.Edition), message.PlaylistName(q.Finished, 0)+atQuery(q.At)
	} else {
		if q.Timeline || q.Narrowed {
			q.Timeline, index.Folder = false, base+q.Run+"/"
		}
		q.Edition = max(len(t.Editions(q.Run))-1, 0)
		_, q.Finished, err = r.spansOf(ctx, q)
		if err != nil {
			return message.Response{}, err
		}
		index.File = message.PlaylistName(q.Finished, q.Edition)
	}
	e, err := r.edition(ctx, q, open)
	if err != nil {
		return message.Response{}, err
	}
	v := r.view(e, q)
	variants, private := r.offerAudio(v.variants, q, slices.ContainsFunc(e.spans, func(s Span) bool { return s.HasAAC }))
	index.Variants, index.Independent = variants, v.independent
	if len(index.Variants) == 0 {
		return message.Response{}, message.ErrLate
	}
	return message.Response{Playlist: message.NewDocument(index.Bytes), MaxAge: index.Variants[0].HLS.Target() / 2, Private: private}, nil
}

// newestTimeline returns the run that was on the air last, and its timeline. Any announced run can tell which that is, and stands
// in for it if it has no HLS.
func newestTimeline(ctx context.Context, runs iter.Seq[string], open Opener) (r *Recording, t *timeline.Timeline, err error) {
	read := func(id string) (r *Recording, t *timeline.Timeline, err error) {
		if r, err = open(ctx, id); err == nil {
			t, err = r.awaitTimeline(ctx)
		}
		return r, t, err
	}
	err = message.ErrNotFound
	for id := range runs {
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

// InTimeline returns the first of some runs that has HLS and is in the timeline with an ID, or ErrNotFound. It opens only one run
// of each other timeline. A run that cannot be read matters only if no other is found.
func InTimeline(ctx context.Context, id string, runs iter.Seq[string], open Opener) (*Recording, error) {
	elsewhere := make(map[string]bool)
	var fault error
	for run := range runs {
		if elsewhere[run] {
			continue
		}
		r, err := open(ctx, run)
		var t *timeline.Timeline
		if err == nil {
			t, err = r.awaitTimeline(ctx)
		}
		switch {
		case absent(err):
		case err != nil && ctx.Err() != nil:
			return nil, err
		case err != nil:
			fault = cmp.Or(fault, err)
		case t.ID == id:
			return r, nil
		default:
			for _, s := range t.Spans {
				elsewhere[s.Run] = true
			}
		}
	}
	return nil, cmp.Or(fault, message.ErrNotFound)
}

// absent reports whether an error says that a run is not announced, or has no HLS.
func absent(err error) bool {
	return errors.Is(err, message.ErrNotFound) || errors.Is(err, message.ErrNoCMAF)
}

// wholeRun returns a span with all of a run, up to the end that followed so many continuations.
func (r *Recording) wholeRun(ctx context.Context, t *timeline.Timeline, continuations int) (whole timeline.Span, err error) {
	whole = timeline.First("", r.ID, r.ID)
	switch editions := t.Editions(r.ID); {
	case continuations < len(editions) && editions[continuations].HLS != nil:
		whole.Open, whole.HLS.Ends = editions[continuations].Open, editions[continuations].HLS.Ends
	case continuations == max(len(editions)-1, 0):
		err = r.Await(ctx, func() bool { whole.Open = !r.Catalog.Ended; return r.SettledLocked() })
	default:
		err = message.ErrNotFound
	}
	return whole, err
}

// edition returns what a request for a playlist is about. For a finished playlist it waits until all segments are known.
func (r *Recording) edition(ctx context.Context, q message.Request, open Opener) (*edition, error) {
	for timeout := time.After(upstream.StartTimeout); ; {
		e, err := r.readEdition(ctx, q, open)
		if err != nil || !q.Finished || e.ended {
			return e, err
		}
		if err := e.await(ctx, timeout); err != nil {
			return nil, err
		}
	}
}

func (r *Recording) readEdition(ctx context.Context, q message.Request, open Opener) (*edition, error) {
	r.Mu.Lock()
	e := &edition{version: fmt.Sprint(q.Edition, r.Version), changed: [2]<-chan struct{}{r.Changed.Next()}}
	r.Mu.Unlock()
	spans, ended, err := r.spansOf(ctx, q)
	if err == nil && q.Finished && !ended {
		err = message.ErrNotFound
	}
	if err != nil {
		return nil, err
	}
	runs, failures := make([]*Recording, len(spans)), make([]error, len(spans))
	for i, span := range spans { // they load side by side
		runs[i], failures[i] = open(ctx, span.Run)
	}
	e.ended, e.events = ended, make(map[string][]*dateranges.Event)
	for i, span := range spans {
		if err = failures[i]; err == nil {
			err = e.add(ctx, runs[i], span)
		}
		// A playlist does without a run that is no longer announced, or has no segment. It waits for one that changes relays.
		switch {
		case errors.Is(err, errNoSegment), errors.Is(err, message.ErrNoCMAF):
			r.reportUnindexed(span)
		case absent(err):
			r.reportUnavailable(span)
		case err != nil:
			return nil, err
		}
	}
	if len(e.spans) == 0 {
		return nil, message.ErrNotFound
	}
	if q.Finished && q.At != nil {
		e.spans = partAt(e.spans, *q.At)
	} else if q.Finished {
		all, brief := SplitOffBriefAudio(e.spans)
		for _, s := range brief {
			r.reportUnindexed(s.Span)
		}
		e.spans = Playable(all)
		r.reportIncompatible(all[:len(all)-len(e.spans)], e.spans[0])
	}
	return e, nil
}

// spansOf returns the spans that the playlist of a request lists, and whether no more will follow.
func (r *Recording) spansOf(ctx context.Context, q message.Request) (spans []timeline.Span, ended bool, err error) {
	t, err := r.awaitTimeline(ctx)
	if err == nil && q.Timeline && q.Finished {
		t, err = r.spansAround(ctx, t, q.At)
	}
	if err != nil {
		return nil, false, err
	}
	if !q.Timeline {
		whole, err := r.wholeRun(ctx, t, q.Edition)
		return []timeline.Span{whole}, !whole.Open, err
	}
	spans = slices.DeleteFunc(slices.Clone(t.Spans), func(s timeline.Span) bool { return s.Edition > q.Edition })
	last, ok := timeline.Last(spans, nil)
	if !ok || last.LastEdition() < q.Edition && len(spans) == len(t.Spans) {
		return nil, false, message.ErrNotFound
	}
	last = last.In(q.Edition)
	spans[len(spans)-1] = last
	ended = last.Ended || len(spans) < len(t.Spans)
	for _, s := range spans {
		if s.HLS == nil {
			r.reportUnindexed(s)
		}
	}
	spans = slices.DeleteFunc(spans, func(s timeline.Span) bool { return s.HLS == nil })
	if numbered, ok := timeline.Last(spans, nil); ok && !q.Finished {
		spans = upstream.PlaylistSpans(spans, numbered)
	}
	return spans, ended, nil
}

// add appends a span with the playlists of its run.
func (e *edition) add(ctx context.Context, r *Recording, span timeline.Span) error {
	waited := r.Await(ctx, func() bool { return (r.SettledLocked() || r.renditions.Drained()) && r.hasEventsLocked() })
	if err := cmp.Or(r.Validate(), waited); err != nil {
		return err
	}
	r.Mu.Lock()
	defer r.Mu.Unlock()
	s := Span{Span: span, HasAAC: r.Catalog.HasAAC}
	for _, x := range r.renditions {
		if !x.ReadyLocked() {
			continue
		}
		own := Rendition{Rendition: x.Entry, Segments: x.Media.Segments, Ended: x.Media.Ended}
		if open := x.RecordLocked(x.Media.Next()); open != nil && !open.End {
			own.Open = x.segmentLocked(open, nil)
		}
		s.Renditions = append(s.Renditions, own)
	}
	if s.Renditions == nil {
		return errNoSegment
	}
	slices.SortFunc(s.Renditions, func(a, b Rendition) int { return playlist.Compare(a.Rendition, b.Rendition) })
	if !s.Complete() && e.changed[1] == nil {
		e.ended, e.changed[1] = false, r.Changed.Next()
	}
	e.events[span.Run] = r.datedEventsLocked()
	e.spans, e.version = append(e.spans, s), fmt.Sprintf("%s %p:%d", e.version, r, r.Version)
	return nil
}

func (e *edition) await(ctx context.Context, timeout <-chan time.Time) error {
	select {
	case <-e.changed[0]:
	case <-e.changed[1]:
	case <-timeout:
		return message.ErrLate
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return nil
}
