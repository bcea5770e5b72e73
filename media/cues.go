package media

import (
	"crypto/sha256"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/scte35"
)

const (
	// maxRecentCues is how many cues are remembered, to find their repeats.
	maxRecentCues = 256
	// repeatSkew is how far a repair or a reconnect may have moved the time of a cue when it is repeated.
	repeatSkew = time.Second
)

// recentCue is a cue that has been published.
type recentCue struct {
	content [sha256.Size]byte
	at      time.Duration
	id      uint32
}

// listSourceTimelines creates the timelines for the events of a source.
func (w *Writer) listSourceTimelines(has timelines) error {
	if has.cues {
		if _, err := w.createData(events.SCTE35Track, events.SCTE35Type); err != nil {
			return err
		}
	}
	if has.tags {
		if _, err := w.createData(EventTrack, events.EventType); err != nil {
			return err
		}
	}
	return nil
}

// writeSourceEvents publishes the events of a sample whose times are the broadcast's.
func (w *Writer) writeSourceEvents(now time.Time, t *Track, s Sample) error {
	for _, e := range s.events {
		at := t.Time(s.PTS)
		if e.timed {
			at = t.Time(s.DTS + e.time)
		}
		what, write := "an ID3 tag", w.writeTag
		if e.cue {
			what, write = "a cue of SCTE-35", w.writeCue
		}
		err := w.checkEventTime(at)
		if err == nil {
			err = write(now, at, e.data)
		}
		if err := w.warnIfRefused(what, err); err != nil {
			return err
		}
	}
	return nil
}

func (w *Writer) writeTag(now time.Time, at time.Duration, tag []byte) error {
	if err := w.listData(now, EventTrack, events.EventType); err != nil {
		return err
	}
	r, err := events.TagRecord(w.run, at, tag)
	if err != nil || w.data.events.Has(r) {
		return err
	}
	return w.data.events.writeLimited(now, w.line.end, r)
}

// writeCue publishes a section, unless it repeats one with the same splice time.
func (w *Writer) writeCue(now time.Time, at time.Duration, section []byte) error {
	const adjustmentEnd, crcSize = 9, 4 // a multiplexer changes pts_adjustment when its clock steps
	if err := w.listData(now, events.SCTE35Track, events.SCTE35Type); err != nil {
		return err
	}
	cue, err := scte35.Parse(section)
	if err != nil {
		return err
	}
	d := &w.data
	mine := recentCue{sha256.Sum256(section[adjustmentEnd : len(section)-crcSize]), at, cue.ID}
	same := func(o recentCue) bool { return o.content == mine.content && (o.at-at).Abs() < repeatSkew }
	if cue.Timed && slices.ContainsFunc(d.recentCues, same) {
		return nil
	}
	r, err := events.CueRecord(at, section)
	if err != nil {
		return err
	}
	// Readers must not take a cue for a repeat if it was cancelled and is sent anew.
	if cue.Timed && r.Time > 0 && d.cues.Has(r) {
		r.Time -= time.Millisecond
	}
	if err := d.cues.writeLimited(now, w.line.end, r); err != nil {
		return err
	}
	if cue.Cancel {
		d.recentCues = slices.DeleteFunc(d.recentCues, func(o recentCue) bool { return o.id == cue.ID })
	}
	d.recentCues = append(d.recentCues[len(d.recentCues)/maxRecentCues:], mine)
	return nil
}
