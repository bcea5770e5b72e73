// Package events is the format of timed events: the event timelines of MSF (draft-ietf-moq-msf-01, section 8).
//
// An object of a timeline is a list of [Record]s. The data of a record is an [Event], a section of SCTE-35, or what
// another publisher has chosen. A [Writer] puts records on a track and repeats those of its [Window] in each group. A
// [Reader] returns each of them once. Nothing here reads a clock.
package events

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// The names of the tracks that we write.
const (
	Track       = "events"
	SCTE35Track = "scte35"
	// APITrack is the name under which a recording has the events of the control API.
	APITrack = "events.api"
	// PublicTrack is published beside the control API's Track, with only the events that were posted to a public stream.
	PublicTrack = "events.public"
	// OnceSuffix follows the name of a publisher's timeline in that of its copy without repeats. See [Writer.Once].
	OnceSuffix = ".once"
)

// The event types of those tracks, as catalogs state them.
const (
	EventType  = "io.github.moqmesh.event"
	SCTE35Type = "urn:scte:scte35:2022:bin"
)

const (
	// MaxData bounds the data of a record, in bytes.
	MaxData = 8 << 10
	// MaxObject bounds an object that is read, in bytes, and MaxRecords the records in it.
	MaxObject, MaxRecords = 1 << 20, 2048
	// maxMillis bounds a time, which may be Unix time: 2^32 s.
	maxMillis = 1000 << 32
)

// Index says how a record is placed (section 8.1).
type Index int

// The ways to place a record. We write only MediaTime.
const (
	MediaTime Index = iota // "m"
	WallTime               // "t"
	Location               // "l"
)

// Record is an entry of an event timeline.
type Record struct {
	Index Index
	// Time is that of the video's frames for MediaTime, and counts from 1970 for WallTime. It is written in whole
	// milliseconds.
	Time time.Duration
	// Group and Object are the Location, in the track that the timeline depends on.
	Group, Object uint64
	// Data is compact JSON.
	Data json.RawMessage
}

// Parse reads an object of a timeline. skipped counts the records that are malformed or have more than MaxData.
func Parse(object []byte) (records []Record, skipped int, err error) {
	if len(object) > MaxObject {
		return nil, 0, fmt.Errorf("an object of an event timeline has more than %d bytes", MaxObject)
	}
	in := json.NewDecoder(bytes.NewReader(object))
	if start, err := in.Token(); err != nil || start != json.Delim('[') || !json.Valid(object) {
		return nil, 0, errors.New("an object of an event timeline is not a JSON array")
	}
	for in.More() {
		if len(records)+skipped == MaxRecords {
			return nil, 0, fmt.Errorf("an object of an event timeline has more than %d records", MaxRecords)
		}
		var item json.RawMessage
		if err := in.Decode(&item); err != nil {
			return nil, 0, fmt.Errorf("read an event timeline: %w", err)
		}
		if r, ok := parseRecord(item); ok {
			records = append(records, r)
		} else {
			skipped++
		}
	}
	return records, skipped, nil
}

// parseRecord reads an object with "data" and exactly one index. MSF writes the index in upper case, and the draft for
// SCTE-35 in lower case.
func parseRecord(item []byte) (r Record, ok bool) {
	var fields map[string]json.RawMessage
	if len(item) > 4*MaxData || json.Unmarshal(item, &fields) != nil {
		return Record{}, false
	}
	indexes := 0
	for key, value := range fields {
		switch strings.ToLower(key) {
		case "m":
			r.Time, ok = parseMillis(value)
		case "t":
			r.Index = WallTime
			r.Time, ok = parseMillis(value)
		case "l":
			r.Index = Location
			r.Group, r.Object, ok = parseLocation(value)
		default:
			continue
		}
		indexes++
	}
	data, err := compact(fields["data"])
	if !ok || indexes != 1 || err != nil || len(data) > MaxData {
		return Record{}, false
	}
	r.Data = data
	return r, true
}

// parseMillis reads a number of milliseconds, without its fraction.
func parseMillis(value []byte) (time.Duration, bool) {
	ms, err := strconv.ParseFloat(string(value), 64)
	if err != nil || ms < 0 || ms >= maxMillis {
		return 0, false
	}
	return time.Duration(ms) * time.Millisecond, true
}

func parseLocation(value []byte) (group, object uint64, ok bool) {
	var pair []uint64
	if json.Unmarshal(value, &pair) != nil || len(pair) != 2 {
		return 0, 0, false
	}
	return pair[0], pair[1], true
}

// compact returns a copy of a JSON value without spaces. JSON is UTF-8 (RFC 8259, section 8.1).
func compact(value []byte) (json.RawMessage, error) {
	if !utf8.Valid(value) {
		return nil, errors.New("not UTF-8")
	}
	var out bytes.Buffer
	if err := json.Compact(&out, value); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// Encode returns the object that holds the records.
func Encode(records ...Record) []byte {
	b := []byte{'['}
	for i, r := range records {
		if i > 0 {
			b = append(b, ',')
		}
		b = r.append(b)
	}
	return append(b, ']')
}

func (r Record) append(b []byte) []byte {
	switch r.Index {
	case Location:
		b = fmt.Appendf(b, `{"l":[%d,%d]`, r.Group, r.Object)
	case WallTime:
		b = fmt.Appendf(b, `{"t":%d`, r.Time.Milliseconds())
	default:
		b = fmt.Appendf(b, `{"m":%d`, r.Time.Milliseconds())
	}
	return fmt.Appendf(b, `,"data":%s}`, r.Data)
}

// Identity is the same for a record and its repeats.
type Identity [16]byte

// Identity returns that of a record in a timeline of an event type: the id of an [Event], and otherwise its time and
// data.
func (r Record) Identity(eventType string) Identity {
	key := r.append(nil)
	if eventType == EventType {
		if e, ok := r.Event(); ok {
			key = []byte("id " + e.ID)
		}
	}
	sum := sha256.Sum256(key)
	return Identity(sum[:])
}

// Duration returns how long a record in a timeline of an event type lasts; 0 = it does not say.
func (r Record) Duration(eventType string) time.Duration {
	if eventType == EventType {
		e, _ := r.Event()
		return e.Duration
	}
	if IsSCTE35(eventType) {
		cue, _, _ := r.Cue()
		return min(cue.Duration, MaxDuration)
	}
	return 0
}
