package replays

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/transcoded"
)

// A run also has what its publisher sent as a standby, which was never on the air. This file keeps that out of the replays that
// relays get.

const (
	// spanSlack is how far the audio that goes with a span's video, and its last frames, can lie outside it.
	spanSlack = time.Second
	// enterTimeout is how long a group waits for the span of a run that is taking over.
	enterTimeout = 10 * time.Second
)

// spanEntry names the beginning of a span in one track.
type spanEntry struct {
	track string
	from  time.Duration
}

// stretch is the timestamps at which the groups of a span begin in one track, without to.
type stretch struct{ from, to time.Duration }

// onAir is the stretches of a track that were on the air, in order.
type onAir []stretch

func (all onAir) has(at time.Duration) bool {
	return slices.ContainsFunc(all, func(s stretch) bool { return s.from <= at && at < s.to })
}

// onAirTest returns a function that reports whether a group of a track was on the air, for groups up to last. Catalogs and indexes
// describe all of a run.
func (s *source) onAirTest(ctx context.Context, t *store.Track, last store.Group) func(store.Group) bool {
	switch format := t.Format(); {
	case s.whole:
	case format.Kind != "":
		stretches := s.onAirUpTo(ctx, t, t.Time(last.Timestamp))
		return func(g store.Group) bool { return stretches.has(t.Time(g.Timestamp)) }
	case s.followsSpans(t):
		return s.dataOnAirUpTo(ctx, t, last.Number).has
	}
	return func(store.Group) bool { return true }
}

// onAirUpTo returns what was on the air of audio or video, once that is decided up to a timestamp: a run that is taking over has no span yet.
func (s *source) onAirUpTo(ctx context.Context, t *store.Track, at time.Duration) (all onAir) {
	for _, span := range s.awaitSpans(ctx, at) {
		to := time.Duration(math.MaxInt64)
		if s.goesOnAfter(span) {
			to = max(span.To, span.To+spanSlack) // it may overflow
		}
		all = append(all, stretch{s.firstGroupOf(ctx, t, span), to})
	}
	return all
}

// goesOnAfter reports whether the run has media after a span.
func (s *source) goesOnAfter(span timeline.Span) bool {
	return !span.Open && span.To < s.run.MediaEnd()
}

func (s *source) awaitSpans(ctx context.Context, at time.Duration) []timeline.Span {
	ctx, cancel := context.WithTimeout(ctx, enterTimeout)
	defer cancel()
	for {
		changed, spans := s.run.Changed(), s.run.Spans()
		if last, ok := timeline.Last(spans, nil); s.run.Ended() || ok && (last.Open || at < last.To) {
			return spans
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return spans
		}
	}
}

// firstGroupOf returns the timestamp of the group with which a span begins in a track.
func (s *source) firstGroupOf(ctx context.Context, t *store.Track, span timeline.Span) time.Duration {
	if span.Entry == (timeline.Entry{}) { // it begins where the recording does
		return math.MinInt64
	}
	key, from := spanEntry{t.Name, span.From}, span.From
	if known, ok := s.entries.Load(key); ok {
		return known.(time.Duration)
	}
	if t.Format().Kind != catalog.Video {
		from -= spanSlack
	}
	first := from
	groups, err := t.Groups(ctx, store.Query{Pages: func(e store.Extent) bool {
		return timeline.Time(e.MinTime, t.Info.Timescale) <= from && timeline.Time(e.MaxTime, t.Info.Timescale) >= from
	}})
	for _, g := range groups {
		if at := t.Time(g.Timestamp); at <= from {
			first = at
		}
	}
	if err == nil && len(groups) > 0 { // otherwise that group may yet be stored
		s.entries.Store(key, first)
	}
	return first
}

// aired returns the groups among some of a track, in order, that were on the air.
func (s *source) aired(ctx context.Context, t *store.Track, groups []store.Group) []store.Group {
	if len(groups) == 0 {
		return groups
	}
	wasOnAir := s.onAirTest(ctx, t, groups[len(groups)-1])
	return slices.DeleteFunc(groups, func(g store.Group) bool { return !wasOnAir(g) })
}

func (s *source) wasOnAir(ctx context.Context, t *store.Track, g store.Group) bool {
	return s.onAirTest(ctx, t, g)(g)
}

// isAAC reports whether a track is a transcoder's AAC of another.
func isAAC(track string) bool { return strings.HasSuffix(track, transcoded.RecordedSuffix) }

// originalAired reports whether the group of audio that a group of AAC was made from was on the air. The two have the same number,
// but their timestamps can count on different clocks.
func (s *source) originalAired(ctx context.Context, aac *store.Track, group uint64) bool {
	t := s.run.Track(strings.TrimSuffix(aac.Name, transcoded.RecordedSuffix))
	if t == nil {
		return false
	}
	for first, err := range t.FramesWithin(ctx, group, 0, s.awaitRead) {
		return err == nil && s.wasOnAir(ctx, t, store.Group{Number: group, Timestamp: first.Timestamp})
	}
	return false
}

// start returns the timestamp at which the replay of a track begins.
func (s *source) start(ctx context.Context, t *store.Track) time.Duration {
	stored := t.Time(t.Extent().MinTime)
	if spans := s.run.Spans(); !s.whole && len(spans) > 0 {
		return max(stored, s.firstGroupOf(ctx, t, spans[0]))
	}
	return stored
}
