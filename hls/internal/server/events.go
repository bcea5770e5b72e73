package server

import (
	"math"
	"slices"

	"github.com/moqmesh/moqmesh/hls/internal/dateranges"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// timedEvents are the events of a run. The mutex of the run guards them.
type timedEvents struct {
	books map[string]*dateranges.Book // by the Source of their spans
	held  int64                       // bytes

	ranges  []playlist.DateRange
	current bool // ranges has what the books have
	span    int  // the number of the last span when ranges was made
	excess  int  // the most tags that a playlist has lacked at its limit

	recorded []*dateranges.Event // of a recording, with their dates
	version  int                 // of the run, when recorded was made

	// Of the timelines of a recording: how many have not been read as far as they went at first, and not to their end.
	loading, reading int
}

func (r *run) bookLocked(source string) *dateranges.Book {
	if r.events.books == nil {
		r.events.books = make(map[string]*dateranges.Book)
	}
	if r.events.books[source] == nil {
		limit := dateranges.Live
		if r.recorded {
			limit = dateranges.Recorded
		}
		r.events.books[source] = dateranges.NewBook(limit)
	}
	return r.events.books[source]
}

// takeEvents adds the new records of an object to the playlists, as far as wanted accepts them; nil = all.
func (r *run) takeEvents(source string, t catalog.DataTrack, o dateranges.Object, wanted func(events.Record) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := r.bookLocked(source).Add(t, o, wanted)
	if out.Invalid > 0 {
		r.service.counts.invalidEvents.Add(uint64(out.Invalid))
		r.service.warn("invalid events", "malformed events left out of HLS", "broadcast", r.broadcast, "track", t.Name)
	}
	r.refuseEvents(out.Refused)
	if out.Added > 0 {
		r.holdEventsLocked()
		r.outdateRangesLocked()
		r.reviewLocked()
	}
}

func (r *run) refuseEvents(n int) {
	if n > 0 {
		r.service.counts.refusedEvents.Add(uint64(n))
		r.service.warn("refused events", "too many events for HLS", "broadcast", r.broadcast,
			"cure", "send fewer or smaller events")
	}
}

// holdEventsLocked accounts for the memory of the books, and of the tags that are made of them.
func (r *run) holdEventsLocked() {
	var size int64
	for _, b := range r.events.books {
		size += 3 * int64(b.Bytes())
	}
	if size != r.events.held {
		_ = r.hold(size - r.events.held) // without it the run stops
		r.events.held = size
	}
}

func (r *run) outdateRangesLocked() {
	r.events.current = false
	for _, x := range r.renditions {
		clear(x.versions)
	}
	for _, t := range r.transcoding.played {
		clear(t.versions)
	}
}

func (r *run) countReaders(loading, reading int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events.loading += loading
	r.events.reading += reading
	r.changed.Open()
}

// hasEventsLocked reports whether a recording has the events that its archive has. Playlists that have ended cannot add
// any.
func (r *run) hasEventsLocked() bool {
	return r.events.loading == 0 && (r.events.reading == 0 || !r.catalog.Ended)
}

// dateRangesLocked returns the tags for all playlists of the run's own spans.
func (r *run) dateRangesLocked() []playlist.DateRange {
	r.dateEventsLocked()
	if last := r.spans[len(r.spans)-1].Number; !r.events.current || r.events.span != last {
		spans := make([]dateranges.Span, len(r.spans))
		for i, s := range r.spans {
			spans[i] = dateranges.Span{Span: s, Events: r.events.books[s.Source].Events()}
		}
		var excess int
		r.events.ranges, excess = dateranges.List(spans)
		r.events.current, r.events.span = true, last
		r.noteExcessLocked(excess)
	}
	return r.events.ranges
}

// recordedEventsLocked returns the events of a recording, for the playlists of timelines.
func (r *run) recordedEventsLocked() []*dateranges.Event {
	if r.events.version != r.version {
		r.dateEventsLocked()
		r.events.recorded, r.events.version = r.events.books[r.recording].Events(), r.version
	}
	return r.events.recorded
}

// noteExcessLocked counts the tags that a playlist lacks at its limit, unless an earlier version has lacked them.
func (r *run) noteExcessLocked(tags int) {
	r.refuseEvents(tags - r.events.excess)
	r.events.excess = max(r.events.excess, tags)
}

// dateEventsLocked gives new events their dates, and forgets those that have left the playlists.
func (r *run) dateEventsLocked() {
	var lead *rendition
	start := int64(math.MaxInt64)
	for _, x := range r.renditions {
		if !x.readyLocked() {
			continue
		}
		if start = min(start, x.media.Segments[0].Date); lead == nil || playlist.Compare(x.entry, lead.entry) < 0 {
			lead = x
		}
	}
	if lead == nil {
		return
	}
	for source, book := range r.events.books {
		if !slices.ContainsFunc(r.spans, func(s timeline.Span) bool { return s.Source == source }) {
			delete(r.events.books, source)
			continue
		}
		dated := book.Undated() && lead.dateLocked(book, source)
		if expired := book.Expire(start); dated || expired {
			r.outdateRangesLocked()
		}
	}
	r.holdEventsLocked()
}

// dateLocked dates the events of a run by the rendition's segments of that run, and reports whether there were any.
func (x *rendition) dateLocked(book *dateranges.Book, source string) bool {
	var records []*hlsindex.Record
	if x.run.recorded {
		for _, s := range x.media.Segments {
			records = append(records, s.Record)
		}
		records = append(records, x.media.Segments[len(x.media.Segments)-1].Next)
	} else {
		records = slices.DeleteFunc(slices.Clone(x.records), func(r *hlsindex.Record) bool {
			span, _, _ := x.spanLocked(r.Sequence)
			return span.Source != source
		})
	}
	replaced := source != x.run.id
	if len(records) == 0 {
		if replaced {
			book.DropUndated()
		}
		return false
	}
	return book.Date(dateranges.Index{Records: records, Target: x.media.Target, Skew: x.entry.Skew, Closed: replaced})
}

// windowStartLocked returns the index of the first of some segments that the rendition's live playlist lists.
func (x *rendition) windowStartLocked(segments []playlist.Segment) int {
	isCues := func(t catalog.DataTrack) bool { return events.IsSCTE35(t.EventType) }
	if x.entry.Video && slices.ContainsFunc(x.run.catalog.Events, isCues) {
		return playlist.EarlyWindowStart(segments, x.media.Target)
	}
	return playlist.WindowStart(segments, x.media.Target)
}
