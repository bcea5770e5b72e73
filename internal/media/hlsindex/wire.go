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
	// maxMessage and maxRecords bound a frame.
	maxMessage, maxRecords = 4 << 20, 4 * maxKept
)

// TrackInfo gives an index the priority over media, so that a record arrives before its segment's first frame.
var TrackInfo = moq.TrackInfo{Priority: 90, MaxAge: 30 * time.Second, Timescale: 1000}

// writer publishes the records of a rendition.
type writer struct {
	track  *moq.TrackWriter
	group  *moq.GroupWriter
	next   uint64 // number of the next group
	pushes int    // in group
	about  *about // for checkpoints; nil = none
	recent []Record
	stamp  int64 // of the last frame

	wrote func(group uint64, f moq.Frame) // see [Options.Wrote]
}

func (w *writer) push(r Record) error {
	w.recent = append(w.recent, r)
	for n := len(w.recent); n > maxKept || n > minKept && r.Date-w.recent[1].Date >= keepTime.Milliseconds(); n-- {
		w.recent = w.recent[1:]
	}
	payload, err := json.Marshal(message{Push: new(w.compact(len(w.recent) - 1))})
	if w.pushes++; w.group == nil || w.pushes == groupRecords {
		w.closeGroup()
		if w.group, err = w.track.Group(w.next); err != nil {
			return err
		}
		w.next, w.pushes = w.next+1, 0
		payload, err = w.checkpoint()
	}
	if err != nil {
		return err
	}
	w.stamp = max(w.stamp, r.PTS)
	f := moq.Frame{Timestamp: uint64(w.stamp), Payload: payload}
	if w.wrote != nil {
		w.wrote(w.next-1, f)
	}
	return w.group.WriteFrame(f)
}

// checkpoint restates the recent records. If their init segments are too large for that, it forgets the oldest.
func (w *writer) checkpoint() ([]byte, error) {
	for ; ; w.recent = w.recent[len(w.recent)/2:] {
		m := message{Offset: &w.recent[0].Sequence, Rendition: w.about}
		for i := range w.recent {
			m.Records = append(m.Records, w.compact(i))
		}
		if payload, err := json.Marshal(m); len(payload) <= maxMessage || len(w.recent) == 1 {
			return payload, err
		}
	}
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
	var m struct {
		message
		Records json.RawMessage `json:"records"` // decoded at once, each "{}," would take a whole Record
	}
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
		return d.checkpoint(m.Records)
	case m.Push != nil:
		if err := d.accept(m.Push); err != nil {
			return nil, err
		}
		return []*Record{m.Push}, nil
	}
	return nil, nil // a pop: readers decide for themselves what to keep
}

// checkpoint reads a JSON array of records, and checks each before it reads the next.
func (d *Decoder) checkpoint(array []byte) (records []*Record, err error) {
	in := json.NewDecoder(bytes.NewReader(array))
	if start, _ := in.Token(); start == nil { // null, or absent
		return nil, nil
	} else if start != json.Delim('[') {
		return nil, errors.New("HLS index: want an array of records")
	}
	for in.More() {
		if len(records) == maxRecords {
			return nil, fmt.Errorf("HLS index: a frame of more than %d records", maxRecords)
		}
		r := new(Record)
		if err := in.Decode(r); err != nil {
			return nil, fmt.Errorf("HLS index: %w", err)
		}
		if err := d.accept(r); err != nil {
			return nil, err
		}
		records = append(records, r)
	}
	return records, nil
}

// accept checks the next record, and completes it.
func (d *Decoder) accept(r *Record) (err error) {
	switch {
	case r.Sequence != d.next:
		err = fmt.Errorf("it has the number %d", r.Sequence)
	case d.last == nil:
		err = r.check()
	case r.Discontinuity > d.last.Discontinuity+1:
		err = errors.New("discontinuities are not counted one by one")
	default:
		if len(r.Init) == 0 {
			r.Init = d.last.Init
		}
		err = errors.Join(r.check(), r.follows(d.last))
	}
	if err != nil {
		return fmt.Errorf("HLS index: record %d: %w", d.next, err)
	}
	d.last, d.next = r, d.next+1
	return nil
}
