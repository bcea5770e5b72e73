// Package dateranges turns timed events into the date ranges of HLS (RFC 8216bis, section 4.4.5.1).
//
// A [Book] collects the events of one run within limits, and gives each the date of its frame. [List] joins the books
// of a timeline into tags. Their results depend on the events and the index, not on the server, and nothing here reads
// a clock.
package dateranges

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/scte35"
)

// recordClass is the CLASS of records whose event type we do not know. That of our events is their event type.
const recordClass = "io.github.moqmesh.record"

// tagSize is about the size of a tag without the attributes that have the event's content, in bytes.
const tagSize = 150

// Event is a record of an event timeline. It does not change once it has a date.
type Event struct {
	key string // unique in its run

	// time and written are media times: that of the event, and when it was first seen in its track.
	time, written time.Duration
	duration      time.Duration
	arrived       time.Time
	dated         bool
	date          int64 // in Unix ms
	posted        bool  // it came from the control API, which knows whether its stream was public
	public        bool  // it was posted while its stream was public

	attributes string // of an event that is no cue
	section    string // of a cue, as a hexadecimal-sequence
	signals    []signal
}

// signal is one thing that a cue says. A section with several segmentation descriptors says several (section
// 4.4.5.1.1).
type signal struct {
	splice
	kind     scte35.Kind
	cancel   bool
	duration time.Duration
}

// splice is what the signals of a pair have in common.
type splice struct {
	hasID  bool
	insert bool // it has a splice_event_id, and no segmentation_event_id
	id     uint32
	start  byte // the segmentation_type_id that begins it
}

// newEvent reads a record. ok is false if its data is not what its event type says.
func newEvent(track catalog.DataTrack, r events.Record, o Object) (e *Event, ok bool) {
	e = &Event{time: o.Written, written: o.Written, arrived: o.Arrived, duration: r.Duration(track.EventType)}
	switch r.Index { // a location has no time, so the record counts from when it was written
	case events.MediaTime:
		e.time = r.Time
	case events.WallTime:
		e.dated, e.date = true, r.Time.Milliseconds()
	}
	e.key = fmt.Sprintf("%q %d %x", track.Name, r.Time.Milliseconds(), r.Identity(track.EventType))
	switch {
	case events.IsSCTE35(track.EventType):
		cue, section, ok := r.Cue()
		e.section, e.signals = fmt.Sprintf("0x%X", section), signalsOf(cue)
		return e, ok
	case track.EventType == events.EventType:
		event, ok := r.Event()
		e.posted, e.public = track.Name == events.APITrack, event.Public
		e.attributes = describe(events.EventType, track.Name, event.Type, event.ID, string(event.Value))
		return e, ok
	}
	e.attributes = describe(recordClass, track.Name, track.EventType, "", string(r.Data))
	return e, true
}

func signalsOf(c scte35.Cue) (all []signal) {
	switch {
	case c.Heartbeat:
		return nil
	case c.Command != scte35.TimeSignal || len(c.Segments) == 0:
		only := signal{duration: c.Duration}
		if c.Command == scte35.SpliceInsert {
			only.splice, only.kind, only.cancel = splice{hasID: true, insert: true, id: c.ID}, c.Kind, c.Cancel
		}
		return []signal{only}
	}
	for _, s := range c.Segments {
		start := s.Type
		if s.Kind() == scte35.In { // SCTE 35, table 23: an end follows its start
			start--
		}
		all = append(all, signal{splice{hasID: true, id: s.ID, start: start}, s.Kind(), s.Cancel, s.Duration})
	}
	return all
}

// describe returns the attributes with the content of an event. An empty quoted-string is not allowed (section 4.2).
func describe(class, track, eventType, id, value string) string {
	text := `CLASS="` + class + `"`
	for _, a := range [][2]string{{"X-TRACK", track}, {"X-TYPE", eventType}, {"X-ID", id}, {"X-VALUE", value}} {
		if a[1] != "" {
			text += "," + a[0] + `="` + escape(a[1]) + `"`
		}
	}
	return text
}

// escape writes text so that decodeURIComponent returns it. A quoted-string has no escapes of its own, and players
// replace "{$name}" in it (section 4.3).
func escape(text string) string {
	var b strings.Builder
	for _, c := range []byte(text) {
		alphanumeric := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if alphanumeric || strings.IndexByte("-_.~:/@[]", c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}

// size is about that of the event's tags, in bytes.
func (e *Event) size() int {
	return max(len(e.signals), 1) * (tagSize + len(e.attributes) + len(e.section))
}

// announced returns the date at which the event was written.
func (e *Event) announced() int64 { return e.date + (e.written - e.time).Milliseconds() }

// sent returns the event's [playlist.DateRange.Sent]. One that was first seen after its time is a repeat.
func (e *Event) sent() int64 {
	switch {
	case !e.posted:
		return min(e.date, e.announced())
	case e.public:
		return math.MaxInt64
	}
	return 0
}
