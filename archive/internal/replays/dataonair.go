package replays

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// A publisher's data can count on a clock of its own, so this file finds the groups of a span by when they arrived. A standby that
// takes over sends its backlog at once. The newest of those groups is the state that live viewers got, and the span begins with it.

// backlogTime is how long after the first group of a backlog its newest one can arrive.
const backlogTime = 2 * time.Second

// dataBound names the beginning or the end of a span in one data track.
type dataBound struct {
	track string
	at    time.Duration
	end   bool
}

// groupRange is the numbers of some groups, without to.
type groupRange struct{ from, to uint64 }

// dataOnAir is the groups of a data track that were on the air, for each span.
type dataOnAir []groupRange

func (all dataOnAir) has(g store.Group) bool {
	return slices.ContainsFunc(all, func(r groupRange) bool { return r.from <= g.Number && g.Number < r.to })
}

// followsSpans reports whether a track is data that the spans apply to. The API's events exist only on the air, and a run without
// media has no spans.
func (s *source) followsSpans(t *store.Track) bool {
	if !catalog.IsData(t.Format()) || t.Name == events.APITrack {
		return false
	}
	_, _, hasMedia := s.run.Span()
	return hasMedia || !catalog.OnlyData(catalog.Tracks(s.run.Catalogs()))
}

// dataOnAirUpTo returns what was on the air of a data track, once that is decided up to a group.
func (s *source) dataOnAirUpTo(ctx context.Context, t *store.Track, group uint64) dataOnAir {
	all := s.dataOf(ctx, t, s.run.Spans())
	if len(all) == 0 || group >= all[len(all)-1].to {
		all = s.dataOf(ctx, t, s.awaitSpans(ctx, math.MaxInt64))
	}
	return all
}

func (s *source) dataOf(ctx context.Context, t *store.Track, spans []timeline.Span) (all dataOnAir) {
	for _, span := range spans {
		all = append(all, groupRange{s.firstDataOf(ctx, t, span), s.endOfData(ctx, t, span)})
	}
	return all
}

// firstDataOf returns the group with which a span begins in a data track; MaxUint64 = none does, or that cannot be told.
func (s *source) firstDataOf(ctx context.Context, t *store.Track, span timeline.Span) uint64 {
	if span.Entry == (timeline.Entry{}) { // it begins where the recording does
		return 0
	}
	key := dataBound{track: t.Name, at: span.From}
	if known, ok := s.dataBounds.Load(key); ok {
		return known.(uint64)
	}
	live, ok := s.dateOf(ctx, span.From)
	if !ok {
		return math.MaxUint64
	}
	backlog := s.awaitBacklog(ctx, t, live-spanSlack.Milliseconds())
	if len(backlog) == 0 {
		return math.MaxUint64
	}
	first := backlog[len(backlog)-1]
	// If the newest group has arrived when the media with its timestamp did, the track counts on the media's clock. The span then
	// begins with the group that was current at its first frame.
	late := time.Duration(first.Date-live)*time.Millisecond - (t.Time(first.Timestamp) - span.From)
	if -spanSlack <= late && late <= backlogTime {
		for _, g := range slices.Backward(backlog[:len(backlog)-1]) {
			if t.Time(first.Timestamp) <= span.From-spanSlack || g.Timestamp > first.Timestamp {
				break
			}
			first = g
		}
	}
	s.dataBounds.Store(key, first.Number)
	return first.Number
}

// awaitBacklog returns the groups that have arrived together with the first one since a date, by number; nil = there is none yet,
// or they cannot be listed.
func (s *source) awaitBacklog(ctx context.Context, t *store.Track, since int64) []store.Group {
	for {
		now, ended := s.run.Now(), t.Ended()
		groups, err := t.Groups(ctx, store.Query{Pages: func(e store.Extent) bool { return e.Last >= since }, AsArrived: true})
		until := int64(math.MaxInt64)
		for _, g := range groups {
			if g.Date >= since {
				until = min(until, g.Date+backlogTime.Milliseconds())
			}
		}
		switch {
		case err != nil || until == math.MaxInt64:
			return nil
		case ended || now > until || until-now > backlogTime.Milliseconds(): // or the clock has been set back since
			return slices.DeleteFunc(groups, func(g store.Group) bool { return g.Date > until })
		case timing.Sleep(ctx, time.Duration(until-now+1)*time.Millisecond) != nil:
			return nil
		}
	}
}

// endOfData returns one past the last group that has arrived in a data track before the end of a span; 0 = none has, or that cannot
// be told.
func (s *source) endOfData(ctx context.Context, t *store.Track, span timeline.Span) (end uint64) {
	if !s.goesOnAfter(span) { // data can follow the last frame
		return math.MaxUint64
	}
	key := dataBound{track: t.Name, at: span.To, end: true}
	if known, ok := s.dataBounds.Load(key); ok {
		return known.(uint64)
	}
	until, ok := s.dateOf(ctx, span.To-1)
	until += spanSlack.Milliseconds()
	settled := s.run.Now() > until
	groups, err := t.Groups(ctx, store.Query{Pages: func(e store.Extent) bool { return e.First <= until }, AsArrived: true})
	if !ok || err != nil {
		return 0
	}
	for _, g := range groups {
		if g.Date <= until {
			end = g.Number + 1
		}
	}
	if settled {
		s.dataBounds.Store(key, end)
	}
	return end
}

// dateOf returns when the run's media with a timestamp was live, in milliseconds since 1970. ok is false if none is listed.
func (s *source) dateOf(ctx context.Context, at time.Duration) (date int64, ok bool) {
	for _, t := range s.run.Tracks() {
		if t.Format().Kind == "" || t.Extent().Groups == 0 {
			continue
		}
		near := max(at, t.Time(t.Extent().MinTime))                               // retention may have deleted that media
		groups, _ := t.Groups(ctx, store.Query{Pages: func(e store.Extent) bool { // the store logs its errors
			return timeline.Time(e.MinTime, t.Info.Timescale) <= near && timeline.Time(e.MaxTime, t.Info.Timescale) >= near-time.Minute
		}})
		for _, g := range slices.Backward(groups) {
			if t.Time(g.Timestamp) <= near {
				return g.Date + (at - t.Time(g.Timestamp)).Milliseconds(), true
			}
		}
	}
	return 0, false
}
