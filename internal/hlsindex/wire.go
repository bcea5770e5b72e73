package hlsindex

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// message is a frame of an index track: a checkpoint in the first of a group, then pushes and pops.
type message struct {
	Offset  *uint64  `json:"offset,omitempty"`
	Start   *uint64  `json:"start,omitempty"`
	Records []Record `json:"records,omitempty"`
	Push    *Record  `json:"push,omitempty"`
	// Rendition is in the checkpoints of an archive, which needs nothing else to continue after a restart.
	Rendition *about `json:"rendition,omitempty"`
}

type about struct {
	Field
	Video bool `json:"video"`
}

const (
	// A checkpoint restates the records of keepTime, but at least minKept and at most maxKept. That covers a live playlist and
	// the time for which its segments stay available.
	keepTime         = time.Minute
	minKept, maxKept = 16, 256
	// groupRecords is after how many records the next group begins.
	groupRecords = 32
	maxMessage   = 4 << 20
)

// trackInfo gives an index the priority over media, so that a record arrives before its segment's first frame.
var trackInfo = moq.TrackInfo{Priority: 90, MaxAge: 30 * time.Second, Timescale: 1000}

// writer publishes the records of a rendition.
type writer struct {
	track  *moq.TrackWriter
	group  *moq.GroupWriter
	next   uint64 // number of the next group
	pushes int    // in group
	about  *about // for checkpoints; nil = none
	recent []Record
	stamp  int64 // of the last frame
}

func (w *writer) push(r Record) error {
	w.recent = append(w.recent, r)
	for n := len(w.recent); n > maxKept || n > minKept && r.Date-w.recent[1].Date >= keepTime.Milliseconds(); n-- {
		w.recent = w.recent[1:]
	}
	m := message{Push: new(w.compact(len(w.recent) - 1))}
	if w.pushes++; w.group == nil || w.pushes == groupRecords {
		m, w.pushes = message{Offset: &w.recent[0].Sequence, Rendition: w.about}, 0
		for i := range w.recent {
			m.Records = append(m.Records, w.compact(i))
		}
		w.closeGroup()
		var err error
		if w.group, err = w.track.Group(w.next); err != nil {
			return err
		}
		w.next++
	}
	payload, err := json.Marshal(m)
	if err != nil {
		return err
	}
	w.stamp = max(w.stamp, r.PTS)
	return w.group.WriteFrame(moq.Frame{Timestamp: uint64(w.stamp), Payload: payload})
}

// compact returns a recent record without the init segment of its predecessor.
func (w *writer) compact(i int) Record {
	r := w.recent[i]
	if i > 0 && bytes.Equal(r.Init, w.recent[i-1].Init) {
		r.Init = nil
	}
	return r
}

func (w *writer) closeGroup() {
	if w.group != nil {
		_ = w.group.Close() // fails only within a frame
	}
}

// Decoder reads one group of an index track. The zero value is ready for its first frame.
type Decoder struct {
	begun bool
	next  uint64
	last  *Record
	about *about
}

// Decode returns the records that a frame adds. They are consecutive, and valid.
func (d *Decoder) Decode(frame []byte) ([]*Record, error) {
	if len(frame) > maxMessage {
		return nil, fmt.Errorf("HLS index: a frame of %d bytes, limit %d", len(frame), maxMessage)
	}
	var m message
	if err := json.Unmarshal(frame, &m); err != nil {
		return nil, fmt.Errorf("HLS index: %w", err)
	}
	switch {
	case d.begun == (m.Offset != nil):
		return nil, errors.New("HLS index: want a checkpoint in the first frame of a group, and only there")
	case !d.begun:
		if d.begun, d.next, d.about = true, *m.Offset, m.Rendition; m.Start != nil {
			d.next = *m.Start
		}
	case m.Push != nil:
		m.Records = []Record{*m.Push}
	default: // a pop: readers decide for themselves what to keep
		return nil, nil
	}
	records := make([]*Record, len(m.Records))
	for i, r := range m.Records {
		if err := d.accept(&r); err != nil {
			return nil, fmt.Errorf("HLS index: record %d: %w", d.next, err)
		}
		records[i], d.last = &r, &r
		d.next++
	}
	return records, nil
}

func (d *Decoder) accept(r *Record) error {
	if r.Sequence != d.next {
		return fmt.Errorf("it has the number %d", r.Sequence)
	}
	if d.last == nil {
		return r.check()
	}
	if len(r.Init) == 0 {
		r.Init = d.last.Init
	}
	return errors.Join(r.check(), r.follows(d.last))
}
