package live

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/dateranges"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// maxEarlierSpans is how many spans before the current one a stream looks back for events.
const maxEarlierSpans = 4

func eventTrack(source string, t catalog.DataTrack) presentation.EventTrack {
	return presentation.EventTrack{DataTrack: t, Source: source, Limit: dateranges.Live}
}

// readEvents starts to read the event timelines that a catalog adds. Only a replay has that of the control API.
func (st *Stream) readEvents(a *upstream.Attachment, c hlsindex.Catalog, by author, tracks *presentation.EventTracks) {
	for _, t := range c.Events {
		switch {
		case t.Name == events.APITrack && by != archiveIndexes, !tracks.Admit(st.Base, t.Name):
		case by == archiveIndexes:
			a.Spawn(func() { st.readReplay(a.Ctx, a.Media, eventTrack(c.Run, t)) })
		default:
			a.Spawn(func() { a.Media.Events(a.Ctx, t.Name, st.liveEvents(eventTrack(c.Run, t))) })
		}
	}
}

// readOtherEvents starts to read the events that the catalog of a new source does not list: those of the control API,
// and those of publishers that this server has not followed.
func (st *Stream) readOtherEvents(a *upstream.Attachment, c hlsindex.Catalog, by author) {
	if by != archiveIndexes {
		api := eventTrack(c.Run, catalog.DataTrack{Name: events.APITrack, EventType: events.EventType})
		api.Wanted = func(record events.Record) bool { return feed.OfRun(record, c.NamedRun) }
		a.Spawn(func() { feed.APIEvents(a.Ctx, st.Host.Origin, st.Broadcast, st.liveEvents(api)) })
	}
	st.Mu.Lock()
	defer st.Mu.Unlock()
	st.OpenBookLocked(c.Run, dateranges.Live)
	for _, s := range st.spans[max(len(st.spans)-1-maxEarlierSpans, 0):] {
		if st.OpenBookLocked(s.Source, dateranges.Live) {
			a.Spawn(func() { st.readEarlierEvents(a, s) })
		}
	}
}

// readEarlierEvents gets the events of a closed span from its replay. Without that, the playlists lack its segments too.
func (st *Stream) readEarlierEvents(a *upstream.Attachment, s timeline.Span) {
	recorded, err := st.Host.LookUp(replay.Path(st.Broadcast, s.Run))
	if err != nil {
		return
	}
	c, _ := upstream.FirstCatalog(a.Ctx, recorded, func(hlsindex.Catalog) bool { return true })
	var tracks presentation.EventTracks
	for _, t := range c.Events {
		if tracks.Admit(st.Base, t.Name) {
			a.Spawn(func() { st.readReplay(a.Ctx, recorded, eventTrack(s.Source, t)) })
		}
	}
}

func (st *Stream) readReplay(ctx context.Context, from feed.Source, t presentation.EventTrack) {
	reader := presentation.ReplayReader{Into: st.Base, Replay: from, Track: t, Past: pastTime, Loaded: func() {}}
	reader.Read(ctx)
}

// liveEvents returns the function that takes the objects of a live timeline.
func (st *Stream) liveEvents(t presentation.EventTrack) func(feed.EventObject) {
	return func(o feed.EventObject) {
		st.TakeEvents(t, dateranges.Object{Payload: o.Payload, Written: o.Written, Arrived: time.Now()})
	}
}

// dateRangesLocked returns the tags for all playlists.
func (st *Stream) dateRangesLocked() []playlist.DateRange {
	if lead, start, ok := st.renditions.Lead(); ok {
		st.DateEventsLocked(st.spans, start, lead.dateLocked)
		start -= lead.Media.Target.Milliseconds() // for which playlists keep a range
		st.inherited = slices.DeleteFunc(st.inherited, func(r playlist.DateRange) bool { return r.End < start })
	}
	return st.withInheritedLocked(st.DateRangesLocked(st.spans))
}

// withInheritedLocked adds the tags of the last process whose events this one has not read, or not yet.
func (st *Stream) withInheritedLocked(own []playlist.DateRange) []playlist.DateRange {
	if len(st.inherited) == 0 {
		return own
	}
	read := make(map[string]bool)
	for _, r := range own {
		read[r.ID()] = true
	}
	st.inherited = slices.DeleteFunc(st.inherited, func(r playlist.DateRange) bool { return read[r.ID()] })
	all := slices.Concat(st.inherited, own)
	slices.SortStableFunc(all, func(a, b playlist.DateRange) int { return cmp.Compare(a.Date, b.Date) })
	return all
}

// dateLocked dates the events of a run by the rendition's segments of that run, and reports whether there were any.
func (x *rendition) dateLocked(book *dateranges.Book, source string) bool {
	records := slices.DeleteFunc(slices.Clone(x.Records), func(r *hlsindex.Record) bool {
		span, _, _ := x.spanLocked(r.Sequence)
		return span.Source != source
	})
	replaced := source != x.stream.id
	if len(records) == 0 {
		if replaced {
			book.DropUndated()
		}
		return false
	}
	return book.Date(dateranges.Index{Records: records, Target: x.Media.Target, Skew: x.Entry.Skew, Closed: replaced})
}
