package hlsindex

import (
	"time"
)

const (
	// stallTime is how long a rendition may be silent and behind the others before its playlist continues with gaps.
	stallTime = 3 * time.Second
	// maxGaps bounds the gaps that one frame causes between two pauses. Time beyond them is left out.
	maxGaps = 64
	// maxSteps bounds them in all.
	maxSteps = maxGaps + maxBreaks + 1
)

// rendition is a playlist as its author sees it. It lasts as long as the run, whatever tracks come and go.
type rendition struct {
	author  *Author
	name    string
	video   bool
	listed  *Track  // nil = the catalog has none for it
	cadence cadence // until the target duration is decided
	out     writer

	timeline *timeline     // of open
	latest   time.Duration // the time of the last frame in it

	open  *Record // the newest record; nil = none yet
	track *Track  // of open
	span  *Span   // of open; nil = it is a gap, or none of its frames has come since Resume
	// lead is how long after its DTS the first frame of the track is shown. Players align renditions by the date of what they show.
	lead  time.Duration
	heard time.Time // when the last frame came

	sparse  bool      // a track has had unused numbers
	held    []arrival // may straddle a pause
	stalled bool      // keepUp has listed gaps since the last segment with media
	broken  bool      // video has been left out since then, so only a key frame can follow
}

func (r *rendition) field() Field {
	a := r.author
	f := Field{Track: r.name + Suffix, Duration: a.target.Milliseconds(), Name: r.name, Part: a.part.Milliseconds(), Shortest: shortest.Milliseconds()}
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
	r.sparse = r.sparse || f.Unused > 0
	if changed && r.video && !f.BeginsGroup() {
		return nil
	}
	if r.open != nil && r.span == nil && !r.open.Gap() && !changed { // an earlier author began the segment
		switch order := r.open.Compare(f.Frame); {
		case order > 0:
			return nil
		case order == 0 && r.open.Begins(f.Frame):
			r.span = NewSpan(r.field(), r.video, r.open)
		}
	}
	var err error
	if r.span != nil && !changed && !r.span.endsAt(f.Frame) && (f.deferred == Deferral{} || f.deferred == r.open.Deferred) {
		r.span.Add(f.Frame)
	} else {
		err = r.cut(f)
	}
	r.heard, r.latest = f.now, f.time()
	return err
}

// cut begins a segment with a frame, unless that is too late.
func (r *rendition) cut(f arrival) error {
	a := r.author
	if r.open == nil {
		r.timeline = a.timeline
		return r.begin(f, Record{Sequence: FirstSequence, DTS: f.DTS})
	}
	if follows := r.timeline != a.timeline && a.timeline.covers(f.time()); follows || r.goesBack(f) {
		if !follows {
			a.restart(f)
		}
		return r.begin(f, Record{DTS: f.DTS, Previous: r.final(), Discontinuity: r.join(f.time())})
	}
	if listed := r.span == nil && f.time() <= r.time(r.open.DTS+1); listed || r.broken && !f.BeginsGroup() {
		if r.stalled { // otherwise an earlier author has listed the frame
			r.broken = r.video
			a.badTime(f.track.Name, errLate)
		}
		return nil
	}
	if r.span != nil && f.track == r.track && !r.span.hole(f.Frame) {
		if previous := r.summary(f.DTS); r.span.fits(previous.End, f.Last+1) {
			if !f.BeginsGroup() && r.video && f.deferred == (Deferral{}) && a.opts.LongGroup != nil {
				a.opts.LongGroup(f.track.Name, a.target)
			}
			return r.begin(f, Record{DTS: previous.End, Previous: previous})
		}
	}
	return r.resume(f)
}

// resume begins a segment after a hole, or with another track. Time in which no rendition had media is left out, with a
// discontinuity. Other time is listed as gaps.
func (r *rendition) resume(f arrival) error {
	t := r.timeline
	if from := max(t.clock, r.latest); f.time()-from > r.author.target+maxOverrun {
		t.breaks.add(pause{from, f.time()})
	}
	dropout := maxDropout
	if r.video && f.track != r.track { // as within a track, the last frame stays for a while
		dropout = r.author.target
	}
	previous, err := r.fill(f.time(), dropout)
	if err != nil {
		return err
	}
	if f.track != r.track && t.breaks.count(f.time()) <= r.open.Discontinuity {
		t.breaks.add(pause{f.time(), f.time()})
	}
	return r.begin(f, Record{DTS: f.DTS, Previous: previous})
}

// fill pushes gaps up to a time, and returns the summary of the last segment before it. The last frame is stretched over a
// hole of up to dropout.
func (r *rendition) fill(until, dropout time.Duration) (Summary, error) {
	for steps := 0; steps < maxSteps && r.reaches(until); steps++ {
		from := r.time(r.open.DTS)
		if r.span != nil {
			if from = r.time(r.span.last.End); until-from <= dropout {
				return r.summary(max(r.units(until), r.span.last.Last)), nil
			}
		}
		previous, next := r.step(until)
		if until-next <= maxDropout && (r.span == nil || next > from+maxDropout) {
			if r.span == nil && next == r.time(previous.End) { // no pause follows, so the gap takes the rest
				previous.End = max(previous.End, r.units(until))
			}
			return previous, nil
		}
		if err := r.gap(next, previous); err != nil {
			return previous, err
		}
	}
	return r.final(), nil
}

// reaches reports whether the timescale of the open segment can express a time, which may be that of another track.
func (r *rendition) reaches(at time.Duration) bool { return at <= maxTime(r.track.Timescale) }

// step returns the summary of the open segment if no frame follows before a time, and when the next segment would begin.
func (r *rendition) step(until time.Duration) (previous Summary, next time.Duration) {
	a := r.author
	if r.span != nil {
		previous = r.summary(r.span.last.End)
	} else {
		start := r.time(r.open.DTS)
		end := min(start+a.target, until)
		if p, ok := r.timeline.breaks.pauseAfter(start); ok {
			end = min(end, p.from)
		}
		previous.End = max(r.units(end), r.open.DTS+max(r.units(time.Millisecond), 1))
	}
	next = r.time(previous.End)
	if p, ok := r.timeline.breaks.pauseAfter(next); ok && p.from-next <= time.Second/2 { // tracks do not stop at the same instant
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
	a, t := r.author, r.author.timeline
	if r.open == nil || now.Sub(r.heard) < stallTime || !r.reaches(t.clock) {
		return nil
	}
	late := func(next time.Duration) bool {
		return t.clock-next >= stallTime && (r.span == nil || !r.video || t.clock-next >= a.target)
	}
	if r.timeline != t {
		if !late(t.start) {
			return nil
		}
		gap := r.empty(r.units(t.start), r.final())
		gap.Discontinuity, r.stalled = r.join(t.start), true
		if err := r.push(gap); err != nil {
			return err
		}
	}
	for range maxSteps {
		previous, next := r.step(t.clock)
		if !late(next) {
			break
		}
		r.stalled = true
		if err := r.gap(next, previous); err != nil {
			return err
		}
	}
	return nil
}

// final describes the open segment if nothing follows it in its timeline.
func (r *rendition) final() Summary {
	if r.span != nil {
		return r.summary(r.span.last.End)
	}
	return Summary{End: r.open.DTS + max(r.units(maxDropout), 1)}
}

// summary describes the open segment, which has media, if its last sample lasts until a time.
func (r *rendition) summary(until int64) Summary {
	s := r.span.Summary
	s.End, s.Groups = r.span.end(until), r.span.list(r.sparse)
	return s
}

// begin completes and pushes the record of a segment that begins with a frame.
func (r *rendition) begin(f arrival, next Record) error {
	if r.track != f.track {
		r.track, r.lead = f.track, Time(min(max(f.PTS-f.DTS, 0), int64(f.track.Timescale)), f.track.Timescale)
	}
	next.Group, next.Frame, next.Sample, next.PTS = f.Group, f.Index, f.Sample, f.millis(f.track.Timescale)
	next.Deferred, r.stalled, r.broken = f.deferred, false, false
	err := r.push(next)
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
	t, at := r.timeline, r.time(next.DTS)
	next.Track, next.Timescale, next.Init = r.track.Name, r.track.Timescale, r.track.Init
	next.Date = min(max(t.zero.Add(at).Add(r.lead).UnixMilli(), 0), 1000*maxSeconds-1)
	next.Discontinuity, next.Restarted = max(next.Discontinuity, t.breaks.count(at)), t.restarted
	if r.open != nil {
		// A playlist can mark only one discontinuity between two segments.
		next.Discontinuity = min(max(next.Discontinuity, r.open.Discontinuity), r.open.Discontinuity+1)
		next.Sequence = r.open.Sequence + 1
	}
	if r.open, r.span = &next, nil; r.author.opts.Foreign {
		r.out.about = &about{r.field(), r.video}
	}
	return r.out.push(next)
}

func (r *rendition) finish() (err error) {
	if r.open != nil {
		previous := r.final()
		last := r.empty(previous.End, previous)
		last.End = true
		err = r.push(last)
	}
	r.out.closeGroup()
	r.out.track.Finish()
	return err
}

func (r *rendition) time(units int64) time.Duration { return Time(units, r.track.Timescale) }

// units undoes time. Both conversions round down.
func (r *rendition) units(d time.Duration) int64 { return Units(d+time.Nanosecond, r.track.Timescale) }
