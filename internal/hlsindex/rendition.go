package hlsindex

import (
	"time"
)

const (
	// stallTime is how long a rendition may be silent and behind the others before its playlist continues with gaps.
	stallTime = 3 * time.Second
	// maxGaps bounds the gaps that one frame causes. Time beyond them is left out.
	maxGaps = 64
)

// rendition is a playlist as its author sees it. It lasts as long as the run, whatever tracks come and go.
type rendition struct {
	author *Author
	name   string
	video  bool
	listed *Track   // nil = the catalog has none for it
	first  *arrival // while the target duration is measured
	out    writer

	open  *Record // the newest record; nil = none yet
	track *Track  // of open
	span  *Span   // of open; nil = it is a gap, or none of its frames has come since Resume
	// lead is how long after its DTS the first frame of the track is shown. Players align renditions by the date of what they show.
	lead  time.Duration
	heard time.Time // when the last frame came
}

func (r *rendition) field() Field {
	a := r.author
	f := Field{Track: r.name + ".hls", Duration: a.target.Milliseconds(), Name: r.name, Part: a.part.Milliseconds(), Shortest: shortest.Milliseconds()}
	if a.opts.Foreign {
		if f.Track = r.name + ForeignSuffix; !r.video {
			f.Shortest = shortestForeignAudio.Milliseconds()
		}
	}
	return f
}

// add takes a frame, and begins a segment with it if that is due.
func (r *rendition) add(f arrival) error {
	changed := f.track != r.track
	switch {
	case changed && r.video && f.Index > 0:
		return nil
	case r.open == nil:
		r.heard = f.now
		return r.begin(f, f.DTS, Summary{})
	case r.span == nil && !r.open.Gap() && !changed && f.Group == r.open.Group && f.Index == r.open.Frame && r.open.Begins(f.Frame):
		r.span = NewSpan(r.field(), r.video, r.open) // which an earlier author began
	case r.span == nil && f.time() <= r.time(r.open.DTS+1): // listed as a gap already
		return nil
	case r.span != nil && !changed && r.time(r.span.last.DTS-f.DTS) > time.Second:
		return ErrTime
	}
	r.heard = f.now
	if r.span != nil && !changed && !r.span.EndsAt(f.Frame) {
		r.span.Add(f.Frame)
		return nil
	}
	if r.span != nil && !changed && !r.span.hole(f.Frame) {
		if f.Index > 0 && r.video && r.author.opts.LongGroup != nil {
			r.author.opts.LongGroup(f.track.Name, r.author.target)
		}
		previous := r.summary(f.DTS)
		return r.begin(f, previous.End, previous)
	}
	return r.resume(f)
}

// resume begins a segment after a hole, or with another track. Time in which no rendition had media is left out, with a
// discontinuity. Other time is listed as gaps.
func (r *rendition) resume(f arrival) error {
	a := r.author
	if f.time()-a.clock > a.target+maxOverrun {
		a.breaks.add(pause{a.clock, f.time()})
	}
	previous, err := r.fill(f.time())
	if err != nil {
		return err
	}
	if f.track != r.track && a.breaks.count(f.time()) <= r.open.Discontinuity {
		a.breaks.add(pause{f.time(), f.time()})
	}
	return r.begin(f, f.DTS, previous)
}

// fill pushes gaps up to a time, and returns the summary of the last segment before it.
func (r *rendition) fill(until time.Duration) (Summary, error) {
	for {
		from := r.time(r.open.DTS)
		if r.span != nil {
			if from = r.time(r.span.last.End); until-from <= maxDropout {
				return r.summary(max(r.units(until), r.span.last.Last)), nil
			}
		}
		previous, next := r.step(until)
		if until-next <= maxDropout && (r.span == nil || next > from+maxDropout) {
			return previous, nil
		}
		if err := r.gap(next, previous); err != nil {
			return previous, err
		}
	}
}

// step returns the summary of the open segment if no frame follows before a time, and when the next segment would begin.
func (r *rendition) step(until time.Duration) (previous Summary, next time.Duration) {
	a := r.author
	if r.span != nil {
		previous = r.summary(r.span.last.End)
	} else {
		start := r.time(r.open.DTS)
		end := min(start+a.target, until)
		if p, ok := a.breaks.pauseAfter(start); ok {
			end = min(end, p.from)
		}
		previous.End = max(r.units(end), r.open.DTS+max(r.units(time.Millisecond), 1))
	}
	next = r.time(previous.End)
	if p, ok := a.breaks.pauseAfter(next); ok && p.from-next <= time.Second/2 { // tracks do not stop at the same instant
		next = max(next, min(p.to, until))
	}
	if until-next > maxGaps*a.target {
		next = until - a.target
	}
	return previous, next
}

// keepUp lists gaps while the rendition is silent and others go on.
func (r *rendition) keepUp(now time.Time) error {
	if r.heard.IsZero() { // it was resumed
		r.heard = now
	}
	if r.open == nil || now.Sub(r.heard) < stallTime {
		return nil
	}
	for a := r.author; ; {
		previous, next := r.step(a.clock)
		if a.clock-next < stallTime || r.span != nil && r.video && a.clock-next < a.target {
			return nil
		}
		if err := r.gap(next, previous); err != nil {
			return err
		}
	}
}

// summary describes the open segment, which has media, if its last sample lasts until a time.
func (r *rendition) summary(until int64) Summary {
	s := r.span.Summary
	s.End = r.span.end(until)
	return s
}

// begin pushes the record of a segment that begins with a frame, at dts.
func (r *rendition) begin(f arrival, dts int64, previous Summary) error {
	if r.track != f.track {
		r.track, r.lead = f.track, Time(min(max(f.PTS-f.DTS, 0), int64(f.track.Timescale)), f.track.Timescale)
	}
	err := r.push(Record{Group: f.Group, Frame: f.Index, PTS: f.millis(f.track.Timescale), DTS: dts, Previous: previous})
	r.span = NewSpan(r.field(), r.video, r.open)
	r.span.Add(f.Frame)
	return err
}

func (r *rendition) gap(at time.Duration, previous Summary) error {
	return r.push(r.empty(max(r.units(at), previous.End), previous))
}

// empty returns a record without media. Its group is past the segment before it, as the draft wants.
func (r *rendition) empty(dts int64, previous Summary) Record {
	group := r.open.Group
	if r.span != nil {
		group = r.span.last.Group + 1
	}
	return Record{Group: group, PTS: r.time(dts).Milliseconds(), Duration: new(int64), DTS: dts, Previous: previous}
}

// push completes a record and publishes it.
func (r *rendition) push(next Record) error {
	a, at := r.author, r.time(next.DTS)
	next.Track, next.Timescale, next.Init = r.track.Name, r.track.Timescale, r.track.Init
	next.Date, next.Discontinuity = max(a.zero.Add(at+r.lead).UnixMilli(), 0), a.breaks.count(at)
	if r.open != nil {
		// A playlist can mark only one discontinuity between two segments.
		next.Discontinuity = min(max(next.Discontinuity, r.open.Discontinuity), r.open.Discontinuity+1)
		next.Sequence = r.open.Sequence + 1
	}
	if r.open, r.span = &next, nil; a.opts.Foreign {
		r.out.about = &about{r.field(), r.video}
	}
	return r.out.push(next)
}

func (r *rendition) finish() (err error) {
	if r.open != nil {
		previous := Summary{End: r.open.DTS + max(r.units(maxDropout), 1)}
		if r.span != nil {
			previous = r.summary(r.span.last.End)
		}
		last := r.empty(previous.End, previous)
		last.End = true
		err = r.push(last)
	}
	r.out.closeGroup()
	r.out.track.Finish()
	return err
}

func (r *rendition) time(units int64) time.Duration { return Time(units, r.track.Timescale) }
func (r *rendition) units(d time.Duration) int64    { return Units(d, r.track.Timescale) }
