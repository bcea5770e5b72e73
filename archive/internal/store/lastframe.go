package store

import (
	"cmp"
	"time"
)

// LastMedia returns when the run's newest frame of audio or video arrived, in milliseconds since 1970. Extent().Last can be much
// later: an ingest ends the tracks only after it has waited for its encoder to come back. The two are the same for a run without
// such frames, and for one that ended under 0.4.0 or earlier.
func (r *Run) LastMedia() int64 {
	state := r.snapshot()
	last := state.LastFrame
	if !state.Ended {
		last = r.newestMedia()
	}
	e := r.Extent()
	if last == 0 {
		return e.Last
	}
	return min(max(last, e.First), e.Last) // retention may have left nothing but the end
}

// newestMedia returns the latest arrival of audio or video; 0 = there is none.
func (r *Run) newestMedia() (last int64) {
	for _, t := range r.Tracks() {
		if t.Format().Kind != "" {
			last = max(last, cmp.Or(t.lastFrame.Load(), t.Extent().Last))
		}
	}
	return last
}

// Silence returns for how long the run has received nothing at a time, which is in milliseconds since 1970.
func (r *Run) Silence(now int64) time.Duration {
	return time.Duration(now-max(r.Extent().Last, r.started)) * time.Millisecond
}
