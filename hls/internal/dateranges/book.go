package dateranges

import (
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/scte35"
)

// Amount is a number of events, and the size of their tags in bytes.
type Amount struct{ Events, Bytes int }

func (a Amount) plus(e *Event) Amount  { return Amount{a.Events + 1, a.Bytes + e.size()} }
func (a Amount) minus(e *Event) Amount { return Amount{a.Events - 1, a.Bytes - e.size()} }

func (a Amount) within(limit Amount) bool { return a.Events <= limit.Events && a.Bytes <= limit.Bytes }

// The limits of a timeline. Each has its own, so that a flood of events leaves room for cues.
var (
	// Live and Recorded bound all that a book has of it.
	Live, Recorded = Amount{1000, 256 << 10}, Amount{10_000, 2 << 20}
	// perPeriod bounds the events whose times are in one period. Unlike the room in a book, that does not depend on
	// when a server began to follow the run, so all servers leave out the same.
	perPeriod = Amount{150, 48 << 10}
)

const period = 10 * time.Second

const (
	// maxBreak is how long a break waits for the cue that ends it.
	maxBreak = time.Hour
	// linger is how long a book keeps an event after its end has left the playlists.
	linger = 2 * sameTime
)

// Object is an object of an event timeline.
type Object struct {
	Payload []byte
	Written time.Duration // the timestamp of its frame
	Arrived time.Time     // only tells apart equal timestamps in a run whose timestamps go back
}

// Book has the events of one run. One goroutine at a time uses it.
type Book struct {
	limit  Amount
	tracks map[string]*track
}

// track is what a book has of one timeline.
type track struct {
	reader  events.Reader
	events  []*Event // in the order of their arrival
	total   Amount
	periods map[time.Duration]Amount
}

// NewBook returns a book with a limit for each timeline.
func NewBook(limit Amount) *Book { return &Book{limit: limit, tracks: make(map[string]*track)} }

// Outcome counts what has become of the new records of an object.
type Outcome struct{ Added, Invalid, Refused int }

// Add takes the records of an object that it has not seen, as far as wanted accepts them; nil = all.
func (b *Book) Add(of catalog.DataTrack, o Object, wanted func(events.Record) bool) (out Outcome) {
	t := b.tracks[of.Name]
	if t == nil {
		t = &track{reader: events.Reader{EventType: of.EventType}, periods: make(map[time.Duration]Amount)}
		b.tracks[of.Name] = t
	}
	records, skipped, err := events.Parse(o.Payload)
	out.Invalid = skipped
	if err != nil {
		out.Invalid++
	}
	for _, r := range records {
		if wanted != nil && !wanted(r) || !t.reader.Fresh(r) {
			continue
		}
		e, ok := newEvent(of, r, o)
		inPeriod := t.periods[e.time/period].plus(e)
		switch {
		case !ok:
			out.Invalid++
		case e.attributes == "" && len(e.signals) == 0: // a heartbeat
		case !inPeriod.within(perPeriod) || !t.total.plus(e).within(b.limit):
			out.Refused++
		default:
			t.events, t.total, t.periods[e.time/period] = append(t.events, e), t.total.plus(e), inPeriod
			out.Added++
		}
	}
	return out
}

// Expire forgets the events that no playlist needs which begins at a date, and reports whether there were any.
func (b *Book) Expire(start int64) bool {
	return b.remove(func(e *Event) bool {
		kept := e.duration + linger
		if slices.ContainsFunc(e.signals, func(s signal) bool { return s.kind != scte35.Command || s.cancel }) {
			kept += maxBreak
		}
		return e.dated && e.date+kept.Milliseconds() < start
	})
}

// DropUndated forgets the events without a date, for a run whose segments are no longer known.
func (b *Book) DropUndated() { b.remove(func(e *Event) bool { return !e.dated }) }

func (b *Book) remove(unwanted func(*Event) bool) (removed bool) {
	for _, t := range b.tracks {
		t.events = slices.DeleteFunc(t.events, func(e *Event) bool {
			if !unwanted(e) {
				return false
			}
			removed, t.total = true, t.total.minus(e)
			its := e.time / period
			t.periods[its] = t.periods[its].minus(e)
			if t.periods[its].Events == 0 {
				delete(t.periods, its)
			}
			return true
		})
	}
	return removed
}

// Bytes is about the size of the book's events.
func (b *Book) Bytes() (n int) {
	for _, t := range b.tracks {
		n += t.total.Bytes
	}
	return n
}

// Undated reports whether any event waits for its date.
func (b *Book) Undated() bool {
	for _, t := range b.tracks {
		if slices.ContainsFunc(t.events, func(e *Event) bool { return !e.dated }) {
			return true
		}
	}
	return false
}

// Events returns those that have a date, track by track in the order of their arrival. A nil book has none.
func (b *Book) Events() (all []*Event) {
	if b == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(b.tracks)) {
		for _, e := range b.tracks[name].events {
			if e.dated {
				all = append(all, e)
			}
		}
	}
	return all
}
