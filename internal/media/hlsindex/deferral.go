package hlsindex

import "time"

// When the input of an encoder with B-frames pauses, presentation times jump a few frames before decode times do. hls.js 1.7 extends
// a segment to its latest presentation time (updateFragPTSDTS), so it counts such a pause twice and stalls. The author therefore
// begins a segment after the pause with the first frame that is shown after it.

const (
	// A frame may straddle a pause if it is shown more than minStraddle, and more than straddleFrames frame intervals, after it is
	// decoded. hls.js tolerates less than a second (isInvalidInitPts).
	minStraddle, straddleFrames = time.Second, 8
	// maxHeld bounds the frames between the two jumps: 16 B-frames, the frame that they refer to, and the decoding delay.
	maxHeld = 20
)

// Deferral moves the first frames of a segment to the end of a pause: By is added to timestamps from From up to From+By. Frames
// that are shown after the pause keep their presentation times. The B-frames that refer to them and precede the pause are shown
// at its end. The zero value moves nothing.
type Deferral struct {
	From int64 `json:"from"`
	By   int64 `json:"by"`
}

// Apply returns a timestamp as the segment has it. Applying it again changes nothing.
func (d Deferral) Apply(units int64) int64 {
	if d.From <= units && units-d.From < d.By {
		return units + d.By
	}
	return units
}

func (d Deferral) frame(f Frame) Frame {
	duration := f.End - f.Last
	if duration > d.By { // it includes the pause
		duration -= d.By
	}
	f.DTS, f.PTS, f.Last = d.Apply(f.DTS), d.Apply(f.PTS), d.Apply(f.Last)
	f.End = f.Last + duration
	return f
}

// straddles reports whether a pause may lie between the decoding of a frame and its presentation. previous is the decode time of
// the frame before it.
func straddles(f Frame, previous time.Duration, timescale uint32) bool {
	lead := Time(f.PTS-f.DTS, timescale)
	return lead > minStraddle && lead/straddleFrames > Time(f.DTS, timescale)-previous
}

// take adds a frame, or holds it until decode times show whether there is a pause.
func (r *rendition) take(f arrival) error {
	if n := len(r.held); n > 0 {
		first, last := r.held[0], r.held[n-1]
		step, lead := f.DTS-last.Last, first.PTS-first.DTS
		var d Deferral
		switch by := step - max(first.DTS-r.units(r.latest), 1); {
		case f.track != first.track:
		case step > lead/2 && by > last.Last-first.DTS:
			d = Deferral{first.DTS, by}
		case n < maxHeld && step >= 0 && f.DTS-first.DTS < lead/2:
			r.held, r.heard = append(r.held, f), f.now
			return nil
		}
		if err := r.release(d); err != nil {
			return err
		}
	}
	if r.video && f.track == r.track && (r.span != nil || r.stalled) {
		if f.Frame = r.open.Deferred.frame(f.Frame); straddles(f.Frame, r.latest, r.track.Timescale) {
			r.held, r.heard = append(r.held, f), f.now
			return nil
		}
	}
	return r.add(f)
}

// release adds the frames that are held.
func (r *rendition) release(d Deferral) error {
	held := r.held
	r.held = nil
	for _, f := range held {
		f.Frame, f.deferred = d.frame(f.Frame), d
		if err := r.add(f); err != nil {
			return err
		}
	}
	return nil
}
