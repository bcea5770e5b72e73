package events

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/time/rate"

	"github.com/moqmesh/moqmesh/internal/media/scte35"
)

// The limits of an [Event].
const (
	MaxValue    = 4 << 10 // bytes of compact JSON
	MaxName     = 64      // bytes of an id or a type
	MaxDuration = 24 * time.Hour
	// MaxLead is how far ahead of the newest frame an event may be.
	MaxLead = time.Hour
	// Lead is how long before its frame an event is published. Viewers can read it from then on, so it must not be much.
	Lead = time.Second
	// Rate is how many events a source may send in a second, and Burst how many at once.
	Rate, Burst = 10, 50
)

// The reasons for which an event is refused. Errors wrap them.
var (
	ErrInvalid  = errors.New("invalid event")
	ErrTooLarge = errors.New("event too large")
	ErrRate     = errors.New("too many events")
)

// NewLimiter returns the limit of one source. AllowN takes the time from its caller.
func NewLimiter() *rate.Limiter { return rate.NewLimiter(Rate, Burst) }

// Event is the data of a record in a timeline of [EventType].
type Event struct {
	ID, Type string
	Duration time.Duration   // in whole milliseconds; 0 = none
	Run      string          // of the broadcast to which an event of the control API belongs
	Public   bool            // it was posted to the control API while its stream was public
	Value    json.RawMessage // nil = null
}

// eventData is an Event in JSON.
type eventData struct {
	ID       string          `json:"id"`
	Type     string          `json:"type"`
	Duration int64           `json:"duration_ms,omitempty"`
	Run      string          `json:"run,omitempty"`
	Public   bool            `json:"public,omitempty"`
	Value    json.RawMessage `json:"value"`
}

// Record returns the record of an event at a media time. Its error wraps ErrInvalid or ErrTooLarge.
func (e Event) Record(at time.Duration) (Record, error) { return e.record(at, MaxValue) }

func (e Event) record(at time.Duration, maxValue int) (Record, error) {
	if err := e.check(); err != nil {
		return Record{}, err
	}
	if len(e.Value) > 0 {
		value, err := compact(e.Value)
		if err != nil {
			return Record{}, fmt.Errorf("%w: its value is not JSON: %w", ErrInvalid, err)
		}
		if len(value) > maxValue {
			return Record{}, tooLarge("value", len(value), maxValue)
		}
		e.Value = value
	} else {
		e.Value = nil
	}
	return newRecord(at, eventData{e.ID, e.Type, e.Duration.Milliseconds(), e.Run, e.Public, e.Value})
}

func tooLarge(field string, size, limit int) error {
	return fmt.Errorf("%w: its %s has %d bytes, and the limit is %d", ErrTooLarge, field, size, limit)
}

func (e Event) check() error {
	switch {
	case !ValidName(e.ID):
		return fmt.Errorf("%w: its id needs 1 to %d bytes of text without control characters", ErrInvalid, MaxName)
	case !ValidName(e.Type):
		return fmt.Errorf("%w: its type needs 1 to %d bytes of text without control characters", ErrInvalid, MaxName)
	case e.Duration < 0 || e.Duration > MaxDuration:
		return fmt.Errorf("%w: its duration is not between 0 and %v", ErrInvalid, MaxDuration)
	}
	return nil
}

// ValidName reports whether text can be the id or the type of an event.
func ValidName(text string) bool {
	fits := text != "" && len(text) <= MaxName
	return fits && utf8.ValidString(text) && !strings.ContainsFunc(text, unicode.IsControl)
}

func newRecord(at time.Duration, data any) (Record, error) {
	if at < 0 || at.Milliseconds() >= maxMillis {
		return Record{}, fmt.Errorf("%w: its time is %v", ErrInvalid, at)
	}
	encoded, err := Marshal(data)
	if err != nil {
		return Record{}, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if len(encoded) > MaxData {
		return Record{}, tooLarge("data", len(encoded), MaxData)
	}
	return Record{Time: at.Truncate(time.Millisecond), Data: encoded}, nil
}

// Marshal is json.Marshal without the escapes for HTML, which would make a value grow beyond its limit.
func Marshal(v any) ([]byte, error) {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(v)
	return bytes.TrimSuffix(out.Bytes(), []byte("\n")), err
}

// Event reads the data of a record in a timeline of [EventType]. ok is false if that is no valid event.
func (r Record) Event() (e Event, ok bool) {
	var d eventData
	if json.Unmarshal(r.Data, &d) != nil || d.Duration < 0 || d.Duration > MaxDuration.Milliseconds() {
		return Event{}, false
	}
	e = Event{d.ID, d.Type, time.Duration(d.Duration) * time.Millisecond, d.Run, d.Public, d.Value}
	if e.check() != nil {
		return Event{}, false
	}
	return e, true
}

// cueData is the data of a record with SCTE-35 (draft-wilaw-moq-scte35-event-timeline-00, section 3).
type cueData struct {
	Section []byte `json:"scte35_payload"`
}

// IsSCTE35 reports whether the records of an event type have binary sections of SCTE-35. MSF's example has the older
// name.
func IsSCTE35(eventType string) bool {
	return eventType == SCTE35Type || eventType == "urn:scte:scte35:2013:bin"
}

// CueRecord returns the record of a section of SCTE-35 at a media time. Its error wraps ErrInvalid or ErrTooLarge.
func CueRecord(at time.Duration, section []byte) (Record, error) {
	return newRecord(at, cueData{section})
}

// Cue reads the data of a record in a timeline of SCTE-35. ok is false if that is no valid section.
func (r Record) Cue() (cue scte35.Cue, section []byte, ok bool) {
	var d cueData
	if json.Unmarshal(r.Data, &d) != nil {
		return scte35.Cue{}, nil, false
	}
	cue, err := scte35.Parse(d.Section)
	if err != nil {
		return scte35.Cue{}, nil, false
	}
	return cue, d.Section, true
}
