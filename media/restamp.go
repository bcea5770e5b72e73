package media

import (
	"slices"
	"time"
)

const (
	// strayStep is how far a timestamp has to be from the one before to be doubted, and four times the last step at least.
	strayStep = 250 * time.Millisecond
	// maxHeld bounds the samples of a track that wait for the next timestamp.
	maxHeld = 256
	// maxReordering is how long after it is decoded a picture can be shown.
	maxReordering = time.Minute
)

// Restamper gives a stray sample the time between its neighbours, so that nothing else moves. A sample whose time jumps is held
// until the next one of its track says whether the source has jumped, unless the time of its arrival or another track says so
// first. It also keeps audio and video in sync when the clock of one of them steps or drifts; the samples after a step wait for
// about half a second.
//
// A [Writer] has one; whoever paces samples needs one before that instead. One goroutine uses a Restamper.
type Restamper struct {
	// Next takes the samples, each with the time when it arrived.
	Next func(arrived time.Time, t *Track, s Sample) error
	// Warn is told of each sample that gets another time; nil = nobody listens.
	Warn func(Warning)

	tracks []*stamps // those that hold samples in the order in which they began to
	sync   lipSync
}

// stamps is the time of a track.
type stamps struct {
	*Track
	last    Sample // without its payload
	arrived time.Time
	step    int64 // up to last
	inOrder int   // how many samples in a row were shown when they were decoded

	held     []Sample // which came together, with one timestamp
	heldSize int
	heldAt   time.Time
}

// Sample takes a sample, and may keep its payload until the next one.
func (r *Restamper) Sample(now time.Time, t *Track, s Sample) error {
	i := slices.IndexFunc(r.tracks, func(k *stamps) bool { return k.Track == t })
	if i < 0 {
		r.sync.next, r.sync.warn = r.Next, r.report
		k := &stamps{Track: t, last: Sample{DTS: s.DTS}}
		r.tracks = append(r.tracks, k)
		return r.pass(now, k, s)
	}
	k := r.tracks[i]
	if n := len(k.held); n > 0 {
		before := k.held[n-1]
		if before.Delay > 0 && !k.doubts(before, s) && n < maxHeld && k.heldSize < MaxFrame {
			k.held, k.heldSize = append(k.held, s), k.heldSize+s.size()
			return nil
		}
		r.judge(k, s)
		if err := r.release(k); err != nil {
			return err
		}
	}
	step := t.Time(s.DTS - k.last.DTS)
	if !k.doubts(k.last, s) || step > 0 && now.Sub(k.arrived) > step*3/4 {
		if err := r.pass(now, k, s); err != nil {
			return err
		}
	} else {
		k.held, k.heldSize, k.heldAt = append(k.held, s), s.size(), now
		r.tracks = append(slices.Delete(r.tracks, i, i+1), k)
	}
	return r.releaseConfirmed()
}

// doubts says whether the time jumps from one sample to the next.
func (k *stamps) doubts(before, s Sample) bool {
	step := s.DTS - before.DTS
	return k.Time(step) < -strayStep || k.Time(step-int64(before.Duration)) > max(strayStep, 4*k.Time(k.step))
}

// judge restamps what is held, unless it lies between the sample before it and the next.
func (r *Restamper) judge(k *stamps, next Sample) {
	first, last := k.held[0], &k.held[len(k.held)-1]
	if next.DTS <= k.last.DTS || first.DTS > k.last.DTS && first.DTS <= next.DTS {
		if k.Video && last.Duration == 0 && next.DTS > last.DTS {
			last.Duration = uint32(min(next.DTS-last.DTS, 1<<31)) // which tells slides from a leap
		}
		return
	}
	step := int64(k.last.Duration)
	if k.Video {
		if step = (next.DTS - k.last.DTS) / int64(len(k.held)+1); k.step > 0 {
			step = min(step, 2*k.step)
		}
	}
	for i := range k.held {
		k.held[i].DTS += k.last.DTS + step - first.DTS
		k.held[i].PTS += k.last.DTS + step - first.DTS
		r.warn(k)
	}
}

func (r *Restamper) warn(k *stamps) {
	r.report(Warning{WarnTimestamp, k.kind() + ": a frame with a stray timestamp gets the time between its neighbours", adviceClock})
}

func (r *Restamper) report(w Warning) {
	if r.Warn != nil {
		r.Warn(w)
	}
}

// releaseConfirmed releases pictures whose time the sound has reached or has jumped to, and the other way round.
func (r *Restamper) releaseConfirmed() error {
	for _, k := range r.tracks {
		if len(k.held) == 0 {
			continue
		}
		at := k.Time(k.held[0].DTS)
		if slices.ContainsFunc(r.tracks, func(o *stamps) bool {
			if o.Video == k.Video {
				return false
			}
			if len(o.held) > 0 {
				return (o.Time(o.held[0].DTS) - at).Abs() <= strayStep
			}
			ahead := o.Time(o.last.DTS) - at
			return ahead >= -strayStep && ahead <= strayStep || ahead > 0 && ahead < forward && at > k.Time(k.last.DTS)+backward
		}) {
			if err := r.release(k); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *Restamper) release(k *stamps) error {
	held := k.held
	k.held = nil
	for _, s := range held {
		if err := r.pass(k.heldAt, k, s); err != nil {
			return err
		}
	}
	return nil
}

// pass hands a sample on, with a time to be shown that fits its time to be decoded.
func (r *Restamper) pass(now time.Time, k *stamps, s Sample) error {
	const proof = 4 // so many samples in order show that the stream has no B-frames
	k.step = max(s.DTS-k.last.DTS, 0)
	limit := max(maxReordering, 16*k.Time(k.step))
	if k.inOrder >= proof {
		limit = max(backward, 16*k.Time(k.step))
	}
	if k.Time(s.PTS-s.DTS).Abs() > limit && !k.arrived.IsZero() {
		s.PTS = s.DTS + k.last.PTS - k.last.DTS
		r.warn(k)
	}
	if k.inOrder++; s.PTS != s.DTS {
		k.inOrder = 0
	}
	k.last, k.arrived = Sample{DTS: s.DTS, PTS: s.PTS, Duration: s.Duration}, now
	return r.sync.sample(now, k.Track, s)
}

// Flush hands on what is held and forgets the tracks. Call it when the source starts anew, and at the end.
func (r *Restamper) Flush() error { return r.Tracks(nil) }

// Tracks hands on what is held. Call it before the tracks change to these, which stay in sync.
func (r *Restamper) Tracks(all []*Track) error {
	tracks := r.tracks
	r.tracks = nil
	for _, k := range tracks {
		if err := r.release(k); err != nil {
			return err
		}
	}
	return r.sync.keep(all)
}
