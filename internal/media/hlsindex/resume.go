package hlsindex

import (
	"errors"
	"time"
)

// Resume has a new author with the option Foreign continue an index, given the number and the frames of its last group. Call it for
// each index of the run, before Tracks.
func (a *Author) Resume(group uint64, frames [][]byte) error {
	var d Decoder
	var recent []Record
	for _, frame := range frames {
		records, err := d.Decode(frame)
		if err != nil {
			return err
		}
		for _, r := range records {
			recent = append(recent, *r)
		}
	}
	if d.about == nil || !d.about.Valid() || d.last == nil || d.last.End {
		return errors.New("HLS index: it has ended, or is not that of an archive")
	}
	a.target, a.part = d.about.Target(), d.about.PartTarget()
	r, err := a.create(d.about.Name, d.about.Video)
	if err != nil {
		return err
	}
	last := d.last
	r.open, r.track = last, &Track{last.Track, r.video, last.Timescale, last.Init}
	if a.find(last.Track) == nil {
		r.listed = r.track
	}
	r.out.next, r.out.recent, r.out.stamp = group+1, recent, last.PTS
	at := r.time(last.DTS)
	zero := time.UnixMilli(last.Date).Add(-at)
	t := a.timeline
	if t.zero.IsZero() {
		t.zero = zero
	}
	if r.timeline, r.lead = t, zero.Sub(t.zero); !last.Gap() {
		r.latest = at
	}
	t.clock, t.breaks.older, t.restarted = max(t.clock, at), max(t.breaks.older, last.Discontinuity), t.restarted || last.Restarted
	return nil
}

// Position returns the frame with which a resumed author wants a track to begin. ok is false if any will do.
func (a *Author) Position(track string) (group uint64, frame int, ok bool) {
	r := a.find(track)
	if r == nil || r.track != r.listed || r.span != nil || r.open.Gap() {
		return 0, 0, false
	}
	return r.open.Group, r.open.Frame, true
}

// Abort ends the tracks with an error and without a last record, so that another author can resume them.
func (a *Author) Abort(err error) {
	for _, r := range a.renditions {
		r.out.closeGroup()
		r.out.track.Abort(err)
	}
	a.renditions = nil
}
