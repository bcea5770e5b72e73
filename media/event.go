package media

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/events"
)

// EventTrack is the track on which a [Writer] publishes events.
const EventTrack = events.Track

// The errors of events and messages wrap one of these if they are refused. The broadcast goes on.
var (
	// ErrInvalidData: a field of an event, its time, or the name of a data track is not allowed.
	ErrInvalidData = events.ErrInvalid
	// ErrDataTooLarge: the value of an event has more than 4 KiB, or a message more than 64 KiB.
	ErrDataTooLarge = events.ErrTooLarge
	// ErrTooManyEvents: more than 10 events a second after a burst of 50, or too many that have not ended. Try again
	// later.
	ErrTooManyEvents = events.ErrRate
)

// Event is a small record that players get when the video reaches its time.
type Event struct {
	// ID tells events apart: one with the ID of an event that still applies is taken for a repeat. "" = a random one.
	ID string
	// Type says what the event means, such as "goal". It and the ID have at most 64 bytes, and no control characters.
	Type string
	// Duration is how long the event applies, 24 hours at most. Viewers who join until 10 s after that still get it.
	Duration time.Duration
	// Value is encoded as JSON, of at most 4 KiB.
	Value any
}

// Event publishes an event at the time of the newest video frame, or of the audio if there is no video. Before the
// first sample, and after [Writer.Restart], it waits for the next one.
func (w *Writer) Event(now time.Time, e Event) error { return w.event(now, e, callerEvent{}) }

// EventAt publishes an event at a presentation time of the source: t.Time(s.PTS) is that of a sample s of the video t.
// It is moved as the video is, and can be up to an hour ahead: viewers get it only a second before its frame. While the
// place of the source's clock in the broadcast is unknown, the event waits for the next sample; if its time is
// refused then, Warn is told.
func (w *Writer) EventAt(now time.Time, pts time.Duration, e Event) error {
	return w.event(now, e, callerEvent{timed: true, pts: pts})
}

// callerEvent is an event whose time in the broadcast is not set yet.
type callerEvent struct {
	record events.Record
	timed  bool
	pts    time.Duration // by the source's clock
	after  uint64        // how many samples of the leading track have to be published first
}

func (w *Writer) event(now time.Time, e Event, c callerEvent) error {
	value, err := events.Marshal(e.Value)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrInvalidData, err)
	}
	id := cmp.Or(e.ID, rand.Text())
	c.record, err = events.Event{ID: id, Type: e.Type, Duration: e.Duration, Value: value}.Record(0)
	if err != nil {
		return err
	}
	d := &w.data
	if err := w.listData(now, EventTrack, events.EventType); err != nil {
		return err
	}
	c.after = max(d.taken, d.restartedAt+1)
	waits := d.placed < c.after
	switch {
	case d.events.Has(c.record):
		return nil
	case waits && len(d.waiting) == maxWaitingEvents:
		return fmt.Errorf("%w: %d wait for a frame", ErrTooManyEvents, maxWaitingEvents)
	case !d.events.limit.AllowN(now, 1):
		return errEventRate
	case waits:
		d.waiting = append(d.waiting, c)
		return nil
	}
	return w.writeCallerEvent(c)
}

var (
	errEventRate = fmt.Errorf("%w: the limit is %d a second", ErrTooManyEvents, events.Rate)
	errEventTime = fmt.Errorf("%w: its time is before the broadcast, or over an hour ahead", ErrInvalidData)
)

func (w *Writer) writeCallerEvent(c callerEvent) error {
	at := w.mediaTime()
	if c.timed {
		at = c.pts + w.data.shift
	}
	if err := w.checkEventTime(at); err != nil {
		return err
	}
	// The sum of two rounded times can fall just short of the millisecond of its frame.
	c.record.Time = (at + time.Microsecond).Truncate(time.Millisecond)
	return w.data.events.Write(w.line.end, c.record)
}

func (w *Writer) checkEventTime(at time.Duration) error {
	if at < 0 || at > w.line.end+events.MaxLead {
		return errEventTime
	}
	return nil
}

// writeWaitingEvents publishes the events whose sample has been published.
func (w *Writer) writeWaitingEvents() error {
	d := &w.data
	for len(d.waiting) > 0 && d.waiting[0].after <= d.placed {
		c := d.waiting[0]
		d.waiting = d.waiting[1:]
		if err := w.warnIfRefused("an event", w.writeCallerEvent(c)); err != nil {
			return err
		}
	}
	return nil
}

// warnIfRefused turns the refusal of an event into a warning, and returns other errors.
func (w *Writer) warnIfRefused(what string, err error) error {
	switch {
	case errors.Is(err, errEventTime):
		w.warn(Warning{WarnEvent, what + " is left out: " + err.Error(),
			`give it the clock of the video, in ffmpeg with "-copyts -mpegts_copyts 1"`})
	case errors.Is(err, ErrTooManyEvents), errors.Is(err, ErrDataTooLarge), errors.Is(err, ErrInvalidData):
		w.warn(Warning{WarnEvent, what + " is left out: " + err.Error(), adviceEvents})
	default:
		return err
	}
	return nil
}
