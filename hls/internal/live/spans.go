package live

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// This file converts between the segments of a live playlist and those of the runs in its timeline.

// pastTime is how much of earlier spans a playlist needs: its window, and the segments that stay available after that.
const pastTime = time.Minute

// unfinished is the segment that was open when the source went away.
type unfinished struct {
	sequence uint64
	summary  hlsindex.Summary
	parts    []parts.Part
}

// spanLocked returns the span that has a segment of the playlist, and the index field of its run.
func (x *rendition) spanLocked(sequence uint64) (s timeline.Span, field hlsindex.Field, current bool) {
	spans := x.stream.spans
	i := len(spans) - 1
	for i > 0 && sequence < spans[i].HLS.Starts[x.Field.Name].Sequence() {
		i--
	}
	if end, ok := spans[i].HLS.Ends[x.Field.Name]; ok && i < len(spans)-1 {
		return spans[i], end.Field, false
	}
	return spans[i], x.Field, true
}

// spanOfLocked returns the last span of a run that begins no later than one of the run's segments.
func (x *rendition) spanOfLocked(run string, number uint64) (s timeline.Span, ok bool) {
	return timeline.Last(x.stream.spans, func(s timeline.Span) bool {
		return s.Source == run && s.HLS.Starts[x.Field.Name].First <= number
	})
}

// sequenceOfLocked returns the number that a segment of a run has in the playlist, if it is there at all.
func (x *rendition) sequenceOfLocked(run string, number uint64) (sequence uint64, ok bool) {
	s, ok := x.spanOfLocked(run, number)
	if !ok {
		return 0, false
	}
	return number + uint64(s.HLS.Starts[x.Field.Name].Offset), true
}

// sourceOf returns where the frames of a segment are. Those of an earlier span are only in its replay.
func (x *rendition) sourceOf(sequence uint64, live feed.Source) (from feed.Source, field hlsindex.Field, err error) {
	x.stream.Mu.Lock()
	s, field, current := x.spanLocked(sequence)
	x.stream.Mu.Unlock()
	if current {
		return live, field, nil
	}
	from, err = x.stream.Host.LookUp(replay.Path(x.stream.Broadcast, s.Run))
	return from, field, err
}

// place returns the records that the last of some spans has of its run's index, as the playlist numbers them.
func place(spans []timeline.Span, rendition string, records []*hlsindex.Record) (placed []*hlsindex.Record) {
	n := spans[len(spans)-1].HLS
	first := n.Starts[rendition].First
	for _, r := range records {
		if r.Sequence < first {
			continue
		}
		own := n.Place(rendition, r)
		if r.Sequence == first && len(spans) > 1 {
			own.Previous = spans[len(spans)-2].HLS.Ends[rendition].Summary
		}
		placed = append(placed, own)
	}
	return placed
}

// earlier reads the last records of closed spans from their replays, as far as these are announced.
func (x *rendition) earlier(ctx context.Context, spans []timeline.Span) (all []*hlsindex.Record) {
	ctx, cancel := context.WithTimeout(ctx, presentation.CatchUpTimeout)
	defer cancel()
	for i, s := range slices.Backward(spans) {
		end, ok := s.HLS.Ends[x.Field.Name]
		recorded, err := x.stream.Host.LookUp(replay.Path(x.stream.Broadcast, s.Run))
		if !ok || err != nil {
			break
		}
		records, _ := recorded.FetchRecords(ctx, end.Field.Track, end.IndexGroup, end.Last) // what is missing is listed as gaps, or not at all
		records = place(spans[:i+1], x.Field.Name, records)
		if n := len(records); n == 0 || all != nil && records[n-1].Sequence+1 != all[0].Sequence {
			break
		}
		if all = append(records, all...); all[len(all)-1].Date-all[0].Date >= pastTime.Milliseconds() {
			break
		}
	}
	return all
}

// endOfLocked returns the end of the current span with the last complete segment, or optionally with the unfinished one.
func (x *rendition) endOfLocked(withUnfinished bool) timeline.End {
	s := x.Media.Segments[len(x.Media.Segments)-1]
	if open := x.RecordLocked(x.Media.Next()); withUnfinished && open != nil && x.unfinished.sequence == open.Sequence {
		s = x.segmentLocked(open, &hlsindex.Record{Previous: x.unfinished.summary})
	}
	n, end := x.stream.spans[len(x.stream.spans)-1].HLS, timeline.EndAt(x.Entry, s.Record, s.Next.Previous)
	// If the span has no segment yet, these describe the one before its first.
	end.Last -= uint64(n.Starts[x.Field.Name].Offset)
	end.Discontinuity -= uint64(n.Discontinuity)
	end.Time += s.File.Shift - n.Shift
	return end
}

// listsBeyondLocked reports whether the open segment has parts that it would lack if it were cut so.
func (x *rendition) listsBeyondLocked(cut hlsindex.Summary) bool {
	if !cut.Cut || x.Media.OpenParts() == 0 || x.unfinished.summary == cut {
		return false
	}
	open := x.Media.Open[0]
	end := open.Start()
	for _, p := range open.Parts {
		end += p.Duration
	}
	return end+time.Millisecond >= hlsindex.Time(cut.End, open.Timescale)
}

// truncateLocked forgets what the previous publisher had announced after the end of its span. That can take parts out of
// the playlist, which is better than a segment that no other server has.
func (x *rendition) truncateLocked(last uint64, summary hlsindex.Summary) {
	x.Records = slices.DeleteFunc(slices.Clone(x.Records), func(r *hlsindex.Record) bool { return r.Sequence > last })
	if next := x.Media.Next(); next > last || next == last && x.listsBeyondLocked(summary) {
		x.Media.Open, x.unfinished = nil, unfinished{}
		x.noteWithdrawalLocked()
	}
}
