package server

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// This file reads the timelines that archives publish.

// followTimeline calls take with each version of a replay's timeline. It returns as [feed.Source.Follow] does.
func followTimeline(ctx context.Context, recorded feed.Source, take func(t timeline.Timeline, size int) error) error {
	return recorded.Follow(ctx, timeline.Track, func(_ uint64, _ int, frame []byte) error {
		t, err := timeline.Parse(frame)
		if err != nil {
			return err
		}
		return take(t, len(frame))
	})
}

// archivedSpans returns the spans of a live playlist once an archive has numbered the one of a publisher, and want accepts that;
// nil = it has not. It waits for the replay up to appear, and then for the span up to number.
func (r *run) archivedSpans(ctx context.Context, id string, appear, number time.Duration, want func(timeline.Span) bool) (spans []timeline.Span) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	timeout, deadline := time.AfterFunc(appear, cancel), time.Now().Add(number)
	defer timeout.Stop()
	take := func(t timeline.Timeline, _ int) error {
		last, _ := timeline.Last(t.Spans, nil)
		if last.Source == id && last.HLS != nil && (last.Open || last.Ended) && (want == nil || want(last)) {
			spans = playlistSpans(t.Spans, last)
		} else if !last.Ended || t.Newest != last.Run || want != nil {
			return nil
		}
		return feed.Done
	}
	for r.service.newestRun(r.broadcast) != "" {
		recorded, err := r.service.lookUp(r.service.replayOf(r.broadcast, id))
		if err == nil {
			timeout.Reset(time.Until(deadline))
			err = followTimeline(ctx, recorded, take)
		}
		// An archive of 0.3.0 has no such track.
		if errors.Is(err, feed.Done) || errors.Is(err, moq.ErrNotFound) || timing.Sleep(ctx, retryPeriod/5) != nil {
			break
		}
	}
	return spans
}

// playlistSpans returns the spans that are in the same playlists as one of them.
func playlistSpans(spans []timeline.Span, of timeline.Span) []timeline.Span {
	return slices.DeleteFunc(slices.Clone(spans), func(s timeline.Span) bool { return s.HLS == nil || s.HLS.Playlist != of.HLS.Playlist })
}

// replayOf returns where the run of a publisher is recorded. An archive adds a suffix to its ID after a deletion.
func (s *Service) replayOf(broadcast, id string) string {
	for run := range s.announcedRuns(broadcast) {
		if strings.HasPrefix(run, id+"_") {
			return replay.Path(broadcast, run)
		}
	}
	return replay.Path(broadcast, id)
}

// watchTimeline keeps the timeline of a recording up to date. If the archive has none, it is the zero value.
func (r *run) watchTimeline(ctx context.Context, recorded feed.Source) error {
	set := func(t *timeline.Timeline) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.timeline = t
		r.reviewLocked()
	}
	held := 0
	err := followTimeline(ctx, recorded, func(t timeline.Timeline, size int) error {
		if n := len(t.Spans); n > 0 && !t.Spans[n-1].Ended { // until the next run has a span, the archive may resume this one
			t.Spans[n-1].Open = true
		}
		set(&t)
		size, held = size-held, size
		return r.hold(int64(size))
	})
	if errors.Is(err, moq.ErrNotFound) {
		set(&timeline.Timeline{})
		return nil
	}
	return err
}

// awaitTimeline returns the timeline of a recording.
func (r *run) awaitTimeline(ctx context.Context) (t *timeline.Timeline, err error) {
	err = r.await(ctx, func() bool { t = r.timeline; return t != nil })
	return t, err
}
