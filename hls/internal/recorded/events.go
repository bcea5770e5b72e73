package recorded

import (
	"sync"

	"github.com/moqmesh/moqmesh/hls/internal/dateranges"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// recordedEvents is how far a recording has read its event timelines. Its mutex guards it.
type recordedEvents struct {
	loading int // timelines that have not been read as far as they went at first
	reading int // timelines that have not been read to their end

	dated   []*dateranges.Event
	version int // of the recording, when dated was made
}

// readEvents starts to read the event timelines that a catalog adds.
func (r *Recording) readEvents(a *upstream.Attachment, c hlsindex.Catalog, tracks *presentation.EventTracks) {
	for _, t := range c.Events {
		if !tracks.Admit(r.Base, t.Name) {
			continue
		}
		r.countReaders(1, 1)
		reader := presentation.ReplayReader{
			Into: r.Base, Replay: a.Media, Loaded: sync.OnceFunc(func() { r.countReaders(-1, 0) }),
			Track: presentation.EventTrack{DataTrack: t, Source: r.ID, Limit: dateranges.Recorded},
		}
		a.Spawn(func() {
			if reader.Read(a.Ctx) { // otherwise the recording closes, so nobody is served without the events
				r.countReaders(0, -1)
			}
		})
	}
}

func (r *Recording) countReaders(loading, reading int) {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	r.events.loading += loading
	r.events.reading += reading
	r.Changed.Open()
}

// hasEventsLocked reports whether the recording has the events that its archive has. Playlists that have ended cannot
// add any.
func (r *Recording) hasEventsLocked() bool {
	return r.events.loading == 0 && (r.events.reading == 0 || !r.Catalog.Ended)
}

// datedEventsLocked returns the events of the run, for the playlists of timelines.
func (r *Recording) datedEventsLocked() []*dateranges.Event {
	if r.events.version != r.Version {
		r.dateEventsLocked()
		r.events.dated, r.events.version = r.EventsLocked(r.ID), r.Version
	}
	return r.events.dated
}

// dateEventsLocked gives new events their dates, and forgets those that have left the playlists.
func (r *Recording) dateEventsLocked() {
	lead, start, ok := r.renditions.Lead()
	if !ok {
		return
	}
	r.DateEventsLocked([]timeline.Span{r.span}, start, func(book *dateranges.Book, _ string) bool {
		m := &lead.Media
		var records []*hlsindex.Record
		for _, s := range m.Segments {
			records = append(records, s.Record)
		}
		records = append(records, m.Segments[len(m.Segments)-1].Next)
		return book.Date(dateranges.Index{Records: records, Target: m.Target, Skew: lead.Entry.Skew})
	})
}
