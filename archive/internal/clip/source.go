package clip

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay/position"
	"github.com/moqmesh/moqmesh/moq"
)

// NoEnd is later than any position or timestamp. The sum of two does not overflow.
const NoEnd = moq.Unlimited / 2

// Part is what a clip takes from one run.
type Part struct {
	Run *store.Run
	Request
	// Origin is the run's timestamp at position 0.
	Origin time.Duration
	// Ends says that the run went off the air at To, so its last frames are presented for their whole duration.
	Ends bool
}

// Source is what clips are cut from, and what positions refer to: a timeline, or one run.
type Source struct {
	Timeline string // its ID; "" = it is a run
	Growing  bool
	spans    []Part // in order; at least one
}

// OfRun returns all that is stored of a run as a source.
func OfRun(run *store.Run) Source {
	return Source{Growing: !run.Ended(), spans: []Part{{Run: run, Request: Request{From: -NoEnd, To: NoEnd}, Origin: run.Zero()}}}
}

// OnAir returns what was on the air of a run, with the positions of [OfRun]. ok is false if nothing was.
func OnAir(run *store.Run) (source Source, ok bool) {
	source.Growing = !run.Ended()
	for _, s := range run.Spans() {
		p := Part{Run: run, Request: Request{From: s.From, To: s.To}, Origin: run.Zero()}
		if s.Entry == (timeline.Entry{}) {
			p.From = -NoEnd
		}
		if s.Open || run.Ended() && s.To >= run.MediaEnd() {
			p.To = NoEnd
		}
		if p.From < p.To {
			source.spans = append(source.spans, p)
		}
	}
	return source, len(source.spans) > 0
}

// Timelines returns the timelines of some runs of a broadcast, in the order of the runs with which they begin. They lack the spans
// of other runs, and those that retention has removed.
func Timelines(runs []*store.Run) (sources []Source) {
	type stored struct {
		timeline.Span
		run int
	}
	byID, growing := make(map[string][]stored), make(map[string]bool)
	for i, run := range runs {
		if !run.Ended() {
			growing[run.TimelineID()] = true
		}
		first, _, media := run.Span()
		for _, s := range run.Spans() {
			if media && (s.Open || s.To > max(first, s.From)) {
				byID[s.Timeline] = append(byID[s.Timeline], stored{s, i})
			}
		}
	}
	for id, spans := range byID {
		slices.SortFunc(spans, func(a, b stored) int { return cmp.Compare(a.Number, b.Number) })
		source := Source{Timeline: id, Growing: growing[id]}
		for i, s := range spans {
			p := Part{Run: runs[s.run], Request: Request{From: s.From, To: s.To}, Origin: s.From - s.Position}
			if s.Open || i == len(spans)-1 && p.Run.Ended() && s.To >= p.Run.MediaEnd() {
				p.To = NoEnd
			}
			source.spans = append(source.spans, p)
		}
		sources = append(sources, source)
	}
	slices.SortFunc(sources, func(a, b Source) int {
		return cmp.Or(cmp.Compare(byID[a.Timeline][0].run, byID[b.Timeline][0].run), cmp.Compare(a.Timeline, b.Timeline))
	})
	return sources
}

// Has reports whether match accepts one of its runs.
func (s Source) Has(match func(*store.Run) bool) bool {
	return slices.ContainsFunc(s.spans, func(p Part) bool { return match(p.Run) })
}

// Last returns the run with which it ends.
func (s Source) Last() *store.Run { return s.spans[len(s.spans)-1].Run }

// Single reports whether it has one run, from its start, whose own positions are the same.
func (s Source) Single() bool {
	p := s.spans[0]
	return len(s.spans) == 1 && p.Origin == p.Run.Zero() && p.From <= p.Origin
}

// Extent returns the positions of the first and the last frame that are stored.
func (s Source) Extent() (start, end time.Duration) {
	first, last := s.spans[0], s.spans[len(s.spans)-1]
	start, _, _ = first.Run.Span()
	_, end, _ = last.Run.Span()
	return max(start, first.From) - first.Origin, min(max(end, last.From), last.To) - last.Origin
}

// Locate returns a position that is set as the time since the start. It can lie outside the source.
func (s Source) Locate(ctx context.Context, p position.Position) (time.Duration, error) {
	switch _, end := s.Extent(); {
	case !p.Date.IsZero():
		return s.locateDate(ctx, p.Date.UnixMilli())
	case p.FromEnd:
		return end - p.Offset, nil
	}
	return p.Offset, nil
}

// locateDate finds a date in the first span that had not ended by then. One between two spans is the start of the second.
func (s Source) locateDate(ctx context.Context, date int64) (position time.Duration, err error) {
	timestamps := make(map[*store.Run]time.Duration)
	for i, p := range s.spans {
		if i+1 < len(s.spans) && p.Run.Extent().Last < date {
			continue
		}
		at, known := timestamps[p.Run]
		if !known {
			if at, err = timestampAt(ctx, p.Run, date); err != nil {
				return 0, err
			}
			timestamps[p.Run] = at
		}
		if i > 0 {
			at = max(at, p.From)
		}
		if position = at - p.Origin; at < p.To {
			break
		}
	}
	return position, nil
}

// Parts returns the parts for a request whose times are positions: as many as one clip can have, and the one that follows.
func (s Source) Parts(req Request) (parts []Part) {
	for i, span := range s.spans {
		if i+1 < len(s.spans) && req.From >= s.spans[i+1].From-s.spans[i+1].Origin {
			continue
		}
		p := Part{Run: span.Run, Request: req, Origin: span.Origin, Ends: req.To+span.Origin > span.To}
		first, _, _ := p.Run.Span()
		if p.From, p.To = max(req.From+p.Origin, span.From), min(req.To+p.Origin, span.To); len(parts) > 0 {
			p.From = max(p.From, first)
		}
		if p.From < p.To && len(parts) <= maxParts {
			parts = append(parts, p)
		}
	}
	return parts
}
