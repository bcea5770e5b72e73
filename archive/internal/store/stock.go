package store

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
	"github.com/moqmesh/moqmesh/archive/internal/retention"
	"github.com/moqmesh/moqmesh/internal/share"
)

// stock is a track as one pass of retention sees it: the sealed chunks that are not condemned.
type stock struct {
	retention.Track
	track   *Track
	pages   []*page // one for each of Pages
	freeing int64   // bytes of condemned chunks whose files remain

	// now is the start of the pass, and date is its wall-clock time in Unix milliseconds.
	now  time.Time
	date int64
	// described holds only the pages that are open or that a limit has reached: an archive can have millions.
	described map[int]retention.Page
	// hiding counts the pages up to the last one in which an earlier pass has hidden chunks.
	hiding int
}

// takeStock describes the track at the moment now, for which terms were made.
func (t *Track) takeStock(ctx context.Context, now time.Time, terms retention.Terms) *stock {
	s := &stock{track: t, now: now, date: terms.Now, described: make(map[int]retention.Page)}
	loaded := make(map[int][]retention.Chunk)
	s.Account = share.Account(t.run.Broadcast)
	s.Chunks = func(i int) []retention.Chunk {
		if _, ok := loaded[i]; !ok {
			loaded[i] = s.load(ctx, i)
		}
		return loaded[i]
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	s.pages = make([]*page, 0, len(t.state.Pages))
	for _, p := range t.state.Pages {
		t.correctDatesLocked(p, now, terms.Latest)
		if p.notes != nil {
			s.freeing += p.notes.freeing
		}
		s.Open += p.unsealedBytes()
		if p.sealed() <= p.Condemned {
			continue
		}
		if p.Open { // it grows during the pass
			s.described[len(s.pages)] = s.describeLocked(p)
		}
		s.pages = append(s.pages, p)
		s.Bytes += p.Bytes - p.unsealedBytes()
		if p.notes == nil {
			continue
		}
		s.Bytes += p.notes.hidden.Bytes
		if max(p.Unlisted, p.notes.closed) > p.Condemned || len(p.notes.closing) > 0 {
			s.hiding = len(s.pages)
		}
	}
	s.Pages, s.Page = len(s.pages), s.page
	return s
}

// page describes a page when a limit first reaches it, and gives the same answer for the rest of the pass.
func (s *stock) page(i int) retention.Page {
	if _, ok := s.described[i]; !ok {
		s.track.mu.Lock()
		defer s.track.mu.Unlock()
		s.described[i] = s.describeLocked(s.pages[i])
	}
	return s.described[i]
}

func (s *stock) describeLocked(p *page) retention.Page {
	e := p.kept()
	entry := retention.Page{
		Chunk: retention.Chunk{Bytes: e.Bytes - p.unsealedBytes(), First: e.First, Last: e.Last},
		Count: p.sealed() - p.Condemned, Boot: p.Boot, Skew: p.Skew, NotAfter: p.NotAfter, Steady: p.steady(),
	}
	if len(s.track.run.store.twins) > 0 { // the processes of two archives have no order, so dates decide
		entry.Boot = 0
	}
	if entry.Steady {
		entry.Skew = s.date - p.clockAt(s.now)
	}
	return entry
}

// unsealedBytes returns the size of the chunk that is being written.
func (p *page) unsealedBytes() int64 {
	if !p.writing {
		return 0
	}
	return int64(p.chunks[len(p.chunks)-1].Size)
}

// steady reports whether this process has written the page.
func (p *page) steady() bool { return p.notes != nil && !p.notes.began.IsZero() }

// clockAt returns the date of a moment by the clock of a steady page.
func (p *page) clockAt(now time.Time) int64 {
	return p.notes.beganAt + now.Sub(p.notes.began).Milliseconds()
}

// correctDatesLocked notes in a page how changes of the clock affect its dates.
func (t *Track) correctDatesLocked(p *page, now time.Time, latest int64) {
	if p.steady() {
		t.noteSkewLocked(p, latest-p.clockAt(now))
	} else if p.Skew > 0 && p.NotAfter == 0 && p.kept().Last+p.Skew > latest+retention.ClockTolerance.Milliseconds() {
		p.NotAfter = max(latest, p.kept().Last) // the jump that the skew made up for has been undone
		t.file.dirty.Store(true)
	}
}

// noteSkewLocked tells later processes how far the dates of a page are behind.
func (t *Track) noteSkewLocked(p *page, skew int64) {
	const jitter = 5000 // ms
	if max(skew-p.Skew, p.Skew-skew) > jitter {
		p.Skew = skew
		t.file.dirty.Store(true)
	}
}

func (s *stock) load(ctx context.Context, i int) (list []retention.Chunk) {
	p, count := s.pages[i], s.page(i).Count
	_ = s.track.withChunks(ctx, p, func(chunks []chunk.Summary) { // the error is logged
		for _, c := range chunks[p.Condemned:][:count] {
			list = append(list, retention.Chunk{Bytes: int64(c.Size), First: c.Spans[0].Arrival, Last: c.Last})
		}
	})
	if slices.ContainsFunc(list, func(c retention.Chunk) bool { return c.Bytes == 0 }) {
		return nil // the index is incomplete
	}
	return list
}

// within returns how many chunks of a page a cut has.
func (s *stock) within(c retention.Cut, page int) int {
	switch {
	case page < c.Pages:
		return s.page(page).Count
	case page == c.Pages:
		return c.Chunks
	}
	return 0
}

// carryOut lists, hides and condemns chunks. It returns the bytes that are listed again, and those that are condemned.
// In the first pass of a process only the end of a live track gets the grace: the recorder reads that to continue it.
func (s *stock) carryOut(ctx context.Context, v retention.Verdict, grace time.Duration, first bool) (restored, condemned int64) {
	t := s.track
	if v.Hide.Bytes > 0 {
		t.run.pinZero()
	}
	affected := min(max(v.Hide.Pages+1, s.hiding), len(s.pages))
	for i, p := range s.pages[:affected] {
		toHide, toDelete := s.within(v.Hide, i), s.within(v.Delete, i)
		if t.run.twin != nil { // it deletes its own chunks
			toDelete = 0
		}
		t.mu.Lock()
		unlist := p.Condemned + toHide
		if first && (t.state.Ended || i < len(s.pages)-1) {
			p.closeAfter(unlist, 0)
		} else {
			p.closeAfter(unlist, grace)
		}
		condemn := min(p.Condemned+toDelete, p.readNotes().closed)
		t.mu.Unlock()
		back, gone := t.divide(ctx, p, condemn, unlist)
		restored, condemned = restored+back, condemned+gone
	}
	if restored > 0 {
		t.run.notify()
	}
	return restored, condemned
}

// deadline says since when the first chunks of a page are off the list.
type deadline struct {
	chunks int
	since  time.Time
}

// closeAfter closes the first chunks to readers once they have been off the list for grace, and opens all others.
func (p *page) closeAfter(unlisted int, grace time.Duration) {
	notes := p.editNotes()
	notes.closed = min(p.firstReadable(), unlisted)
	known := notes.closed
	for i := range notes.closing {
		known = min(notes.closing[i].chunks, unlisted)
		notes.closing[i].chunks = known
	}
	if unlisted > known {
		notes.closing = append(notes.closing, deadline{unlisted, time.Now()})
	}
	for len(notes.closing) > 0 && time.Since(notes.closing[0].since) >= grace {
		notes.closed, notes.closing = notes.closing[0].chunks, notes.closing[1:]
	}
}

// divide sets how many chunks of a page are condemned and unlisted. It needs the index unless all that is kept fares alike.
func (t *Track) divide(ctx context.Context, p *page, condemn, unlist int) (restored, condemned int64) {
	set := func(hidden, listed Extent) {
		notes := p.editNotes()
		restored = max(listed.Bytes-p.Bytes, 0)
		if condemn > p.Condemned {
			condemned = max(p.kept().Bytes-hidden.Bytes-listed.Bytes, 0)
			notes.missing, notes.damaged = 0, nil // what remains of them is found again
			t.file.dirty.Store(true)
		}
		p.Condemned, p.Unlisted, p.Extent = condemn, unlist, listed
		notes.hidden = hidden
		notes.freeing += condemned
		t.changed.Open()
	}
	needsIndex := false
	t.mu.Lock()
	switch same := condemn == p.Condemned; {
	case same && unlist == p.Unlisted:
	case same && unlist == condemn:
		set(Extent{}, p.kept())
	case same && unlist == p.Chunks:
		set(p.kept(), Extent{})
	case condemn == p.Chunks:
		set(Extent{}, Extent{})
	default:
		needsIndex = true
	}
	t.mu.Unlock()
	if needsIndex {
		_ = t.withChunks(ctx, p, func(chunks []chunk.Summary) { // after an error the page stays as it is for now
			set(extentOf(chunks[condemn:unlist]), extentOf(chunks[unlist:]))
		})
	}
	return restored, condemned
}
