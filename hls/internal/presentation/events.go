package presentation

import (
	"slices"

	"github.com/moqmesh/moqmesh/hls/internal/dateranges"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// timedEvents are the events of a presentation, whose mutex guards them.
type timedEvents struct {
	books map[string]*dateranges.Book // by the Source of their spans
	held  int64                       // bytes

	ranges  []playlist.DateRange
	current bool // ranges has what the books have
	span    int  // the number of the last span when ranges was made
	excess  int  // the most tags that a playlist has lacked at its limit
}

// OpenBookLocked begins the book for the events of a run, and reports whether it is new.
func (b *Base) OpenBookLocked(source string, limit dateranges.Amount) bool {
	if b.events.books[source] != nil {
		return false
	}
	if b.events.books == nil {
		b.events.books = make(map[string]*dateranges.Book)
	}
	b.events.books[source] = dateranges.NewBook(limit)
	return true
}

// EventsLocked returns the events of a run that have their dates.
func (b *Base) EventsLocked(source string) []*dateranges.Event {
	return b.events.books[source].Events()
}

// EventTrack is an event timeline of a run.
type EventTrack struct {
	catalog.DataTrack
	Source string                   // the id of the run
	Limit  dateranges.Amount        // of the run's book
	Wanted func(events.Record) bool // nil = all records are
}

// TakeEvents adds the new records of an object to the playlists.
func (b *Base) TakeEvents(t EventTrack, o dateranges.Object) {
	b.Mu.Lock()
	defer b.Mu.Unlock()
	b.OpenBookLocked(t.Source, t.Limit)
	out := b.events.books[t.Source].Add(t.DataTrack, o, t.Wanted)
	if out.Invalid > 0 {
		b.Host.Counts.InvalidEvents.Add(uint64(out.Invalid))
		b.Warn("invalid events", "malformed events left out of HLS", "track", t.Name)
	}
	b.refuseEvents(out.Refused)
	if out.Added > 0 {
		b.holdEventsLocked()
		b.outdateRangesLocked()
		b.ChangeLocked()
	}
}

func (b *Base) refuseEvents(n int) {
	if n > 0 {
		b.Host.Counts.RefusedEvents.Add(uint64(n))
		b.Warn("refused events", "too many events for HLS", "cure", "send fewer or smaller events")
	}
}

// holdEventsLocked accounts for the memory of the books, and of the tags that are made of them.
func (b *Base) holdEventsLocked() {
	var size int64
	for _, book := range b.events.books {
		size += 3 * int64(book.Bytes())
	}
	if size != b.events.held {
		_ = b.Hold(size - b.events.held) // without it the presentation stops
		b.events.held = size
	}
}

func (b *Base) outdateRangesLocked() {
	b.events.current = false
	b.OutdateLocked()
}

// DateEventsLocked forgets the events of runs without a span, and those that end before a start. It calls date for each
// book with new events, which reports whether it has dated any.
func (b *Base) DateEventsLocked(spans []timeline.Span, start int64, date func(*dateranges.Book, string) bool) {
	for source, book := range b.events.books {
		if !slices.ContainsFunc(spans, func(s timeline.Span) bool { return s.Source == source }) {
			delete(b.events.books, source)
			continue
		}
		dated := book.Undated() && date(book, source)
		if expired := book.Expire(start); dated || expired {
			b.outdateRangesLocked()
		}
	}
	b.holdEventsLocked()
}

// DateRangesLocked returns the tags for all playlists of some spans.
func (b *Base) DateRangesLocked(spans []timeline.Span) []playlist.DateRange {
	if last := spans[len(spans)-1].Number; !b.events.current || b.events.span != last {
		all := make([]dateranges.Span, len(spans))
		for i, s := range spans {
			all[i] = dateranges.Span{Span: s, Events: b.EventsLocked(s.Source)}
		}
		var excess int
		b.events.ranges, excess = dateranges.List(all)
		b.events.current, b.events.span = true, last
		b.NoteExcessLocked(excess)
	}
	return b.events.ranges
}

// NoteExcessLocked counts the tags that a playlist lacks at its limit, unless an earlier version has lacked them.
func (b *Base) NoteExcessLocked(tags int) {
	b.refuseEvents(tags - b.events.excess)
	b.events.excess = max(b.events.excess, tags)
}
