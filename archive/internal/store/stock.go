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
}

// takeStock describes the track at the moment now, for which terms were made.
func (t *Track) takeStock(ctx context.Context, now time.Time, terms retention.Terms) *stock {
	s, loaded := &stock{track: t}, make(map[int][]retention.Chunk)
	s.Account = share.Account(t.run.Broadcast)
	s.Chunks = func(i int) []retention.Chunk {
		if _, ok := loaded[i]; !ok {
			loaded[i] = s.load(ctx, i)
		}
		return loaded[i]
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.state.Pages {
		e := p.kept()
		if p.writing {
			s.Open = int64(p.chunks[len(p.chunks)-1].Size)
			e.Bytes -= s.Open
		}
		entry := retention.Page{Chunk: retention.Chunk{Bytes: e.Bytes, First: e.First, Last: e.Last}, Count: p.sealed() - p.Condemned, Boot: p.Boot, Skew: p.Skew}
		if entry.Steady = !p.began.IsZero(); entry.Steady {
			own := p.beganAt + now.Sub(p.began).Milliseconds()
			entry.Skew = terms.Now - own
			t.noteSkewLocked(p, terms.Latest-own)
		} else if p.Skew > 0 && p.NotAfter == 0 && e.Last+p.Skew > terms.Latest+retention.ClockTolerance.Milliseconds() {
			p.NotAfter = max(terms.Latest, e.Last) // the jump that the skew made up for has been undone
			t.file.dirty.Store(true)
		}
		entry.NotAfter = p.NotAfter
		if s.freeing += p.freeing; entry.Count > 0 {
			s.Pages, s.pages = append(s.Pages, entry), append(s.pages, p)
		}
	}
	return s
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
	p := s.pages[i]
	_ = s.track.withChunks(ctx, p, func(chunks []chunk.Summary) { // the error is logged
		for _, c := range chunks[p.Condemned:][:s.Pages[i].Count] {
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
		return s.Pages[page].Count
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
	for i, p := range s.pages {
		t.mu.Lock()
		unlist := p.Condemned + s.within(v.Hide, i)
		if first && (t.state.Ended || i < len(s.pages)-1) {
			p.closeAfter(unlist, 0)
		} else {
			p.closeAfter(unlist, grace)
		}
		condemn := min(p.Condemned+s.within(v.Delete, i), p.closed)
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
	p.closed = min(p.firstReadable(), unlisted)
	known := p.closed
	for i := range p.closing {
		known = min(p.closing[i].chunks, unlisted)
		p.closing[i].chunks = known
	}
	if unlisted > known {
		p.closing = append(p.closing, deadline{unlisted, time.Now()})
	}
	for len(p.closing) > 0 && time.Since(p.closing[0].since) >= grace {
		p.closed, p.closing = p.closing[0].chunks, p.closing[1:]
	}
}

// divide sets how many chunks of a page are condemned and unlisted. It needs the index unless all that is kept fares alike.
func (t *Track) divide(ctx context.Context, p *page, condemn, unlist int) (restored, condemned int64) {
	set := func(hidden, listed Extent) {
		restored = max(listed.Bytes-p.Bytes, 0)
		if condemn > p.Condemned {
			condemned = max(p.kept().Bytes-hidden.Bytes-listed.Bytes, 0)
			p.missing, p.damaged = 0, nil // what remains of them is found again
			t.file.dirty.Store(true)
		}
		p.Condemned, p.Unlisted, p.hidden, p.Extent, p.freeing = condemn, unlist, hidden, listed, p.freeing+condemned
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
