package events

import (
	"cmp"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// TrackInfo describes the track of a timeline, and other data tracks. They are small, and go before audio and video.
var TrackInfo = moq.TrackInfo{Priority: 90, MaxAge: 30 * time.Second, Timescale: 1_000_000}

const (
	// GroupTime is how long a group takes further records, in media time.
	GroupTime = 500 * time.Millisecond
	// RepeatInterval is how often a window is repeated, for subscribers that get only what is written after they have
	// joined.
	RepeatInterval = 2 * time.Second
	// maxObjects ends a group while the media time stands still.
	maxObjects = 256
)

// Writer puts the records of a timeline on a track. The first object of a group has all records that still apply, and
// each further one a new record (section 8.3). The methods take the current media time, which becomes the timestamp of
// the frame. It does not limit the rate. One goroutine at a time uses a Writer.
type Writer struct {
	// HoldBack keeps each record from viewers until [Lead] before its time. It counts against the limits of the window meanwhile.
	HoldBack bool
	// Once, if not nil, gets the same groups and objects without the records that they repeat. It is for viewers who must not
	// have what was sent before some time. Set it first.
	Once *moq.TrackWriter

	track   *moq.TrackWriter
	window  Window
	objects int              // in the open group
	next    uint64           // the number of the next group
	group   *moq.GroupWriter // nil = none is open
	copy    *moq.GroupWriter // the open group of Once; nil = there is none
	now     time.Duration    // the latest time so far: timestamps never go back
	began   time.Duration    // the time of the newest group
	listed  bool             // the newest group has records
}

// NewWriter writes a timeline of an event type to a track that was created with [TrackInfo]. Groups count from
// firstGroup.
func NewWriter(track *moq.TrackWriter, eventType string, firstGroup uint64) *Writer {
	return &Writer{track: track, window: Window{EventType: eventType}, next: firstGroup}
}

// Has reports whether r repeats a record that still applies.
func (w *Writer) Has(r Record) bool { return w.window.Has(r) }

// Write publishes records, except those that repeat one that still applies. At ErrFull, those before it are published.
// The group stays open until Advance or EndGroup ends it.
func (w *Writer) Write(now time.Duration, records ...Record) error {
	w.now = max(w.now, now)
	if err := w.release(); err != nil { // first, or they could expire after a step of the time
		return err
	}
	for _, r := range records {
		if err := w.endOldGroup(); err != nil {
			return err
		}
		added, err := w.window.Add(w.now, r)
		if added && w.isEarly(r) {
			w.window.entries[len(w.window.entries)-1].held = true
		} else if added {
			err = w.publish(r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *Writer) isEarly(r Record) bool {
	return w.HoldBack && r.Index == MediaTime && r.Time > w.now+Lead
}

// publish writes a record that the window has.
func (w *Writer) publish(r Record) error {
	if w.group == nil {
		return w.begin(r)
	}
	object := Encode(r)
	return w.frame(object, object)
}

// release publishes the records that were held back and are due.
func (w *Writer) release() error {
	for i, e := range w.window.entries {
		if !e.held || w.isEarly(e.Record) {
			continue
		}
		if err := w.endOldGroup(); err != nil {
			return err
		}
		w.window.entries[i].held = false
		if err := w.publish(e.Record); err != nil {
			return err
		}
	}
	return nil
}

// Held returns how many records are held back.
func (w *Writer) Held() int { return len(w.window.entries) - len(w.window.Records()) }

// Advance publishes the events that are due, ends a group that is GroupTime old, and repeats the window after RepeatInterval.
// When no record applies any more, a last group says so. Call it with each frame, or a few times a second.
func (w *Writer) Advance(now time.Duration) error {
	w.now = max(w.now, now)
	if err := w.release(); err != nil {
		return err
	}
	if err := w.endOldGroup(); err != nil || !w.listed || w.now-w.began < RepeatInterval {
		return err
	}
	w.window.Expire(w.now)
	if err := w.begin(); err != nil {
		return err
	}
	return w.EndGroup()
}

func (w *Writer) endOldGroup() error {
	if w.now-w.began < GroupTime && w.objects < maxObjects {
		return nil
	}
	return w.EndGroup()
}

// begin starts a group with the window. fresh are the records of the window that no group has had.
func (w *Writer) begin(fresh ...Record) error {
	group, err := w.track.Group(w.next)
	if err != nil {
		return fmt.Errorf("write events: %w", err)
	}
	if w.Once != nil {
		w.copy, err = w.Once.Group(w.next)
		if err != nil {
			group.Abort(err)
			return fmt.Errorf("write events: %w", err)
		}
	}
	records := w.window.Records()
	w.group, w.next, w.began, w.listed = group, w.next+1, w.now, len(records) > 0
	w.objects = 0
	return w.frame(Encode(records...), Encode(fresh...))
}

// frame adds an object to the open group, and the same without repeats to its copy.
func (w *Writer) frame(object, fresh []byte) error {
	w.objects++
	at := uint64(w.now.Microseconds())
	err := w.group.WriteFrame(moq.Frame{Timestamp: at, Payload: object})
	if err == nil && w.copy != nil {
		err = w.copy.WriteFrame(moq.Frame{Timestamp: at, Payload: fresh})
	}
	if err != nil {
		w.group.Abort(err)
		if w.copy != nil {
			w.copy.Abort(err)
		}
		w.group, w.copy = nil, nil
		return fmt.Errorf("write events: %w", err)
	}
	return nil
}

// EndGroup ends the open group, if there is one.
func (w *Writer) EndGroup() error {
	if w.group == nil {
		return nil
	}
	err := w.group.Close()
	if w.copy != nil {
		err = cmp.Or(err, w.copy.Close())
	}
	w.group, w.copy = nil, nil
	if err != nil {
		return fmt.Errorf("write events: %w", err)
	}
	return nil
}

// Close ends the track.
func (w *Writer) Close() error {
	err := w.EndGroup()
	w.track.Finish()
	if w.Once != nil {
		w.Once.Finish()
	}
	return err
}
