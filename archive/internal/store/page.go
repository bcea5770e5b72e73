package store

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
)

// A page is closed after this time, or when its index has this many spans.
const pageTime, pageSpans = time.Hour, 16384

// Extent says how much is recorded, and from when to when.
type Extent struct {
	Bytes   int64  `json:"bytes"`
	Groups  int    `json:"groups"`   // that begin here; 0 = the timestamps mean nothing
	MinTime uint64 `json:"min_time"` // in units of the track's timescale
	MaxTime uint64 `json:"max_time"`
	First   int64  `json:"first"` // arrival, in milliseconds since 1970
	Last    int64  `json:"last"`
}

func (e *Extent) add(o Extent) {
	if o.Bytes == 0 {
		return
	}
	if e.Bytes == 0 || o.First < e.First {
		e.First = o.First
	}
	if o.Groups > 0 && (e.Groups == 0 || o.MinTime < e.MinTime) {
		e.MinTime = o.MinTime
	}
	e.Bytes, e.Groups, e.MaxTime, e.Last = e.Bytes+o.Bytes, e.Groups+o.Groups, max(e.MaxTime, o.MaxTime), max(e.Last, o.Last)
}

func extentOf(chunks []chunk.Summary) (sum Extent) {
	for _, c := range chunks {
		e := Extent{Bytes: int64(c.Size), First: c.Spans[0].Arrival, Last: c.Last}
		for _, s := range c.Spans {
			if e.MaxTime = max(e.MaxTime, s.Latest); !begins(s) {
				continue
			}
			if e.Groups++; e.Groups == 1 || s.Timestamp < e.MinTime {
				e.MinTime = s.Timestamp
			}
		}
		sum.add(e)
	}
	return sum
}

// begins reports whether a span has the first frame of its group.
func begins(s chunk.Span) bool { return s.First == 0 && s.Frames > 0 }

// page is consecutive chunks of a track, in one folder with their index. The track's mutex guards it.
type page struct {
	Number int64 `json:"number"` // names the folder: the second of its start, or one more than the page before
	Extent       // of the chunks that are listed

	MinGroup  uint64 `json:"min_group"` // of all chunks
	MaxGroup  uint64 `json:"max_group"`
	Chunks    int    `json:"chunks"`
	Unlisted  int    `json:"-"`                   // how many chunks, from the first on, are off the list
	Condemned int    `json:"unlisted,omitempty"`  // how many of those cannot come back
	Deleted   int    `json:"deleted,omitempty"`   // and how many of those have no file any more
	Boot      int    `json:"boot,omitempty"`      // numbers the process that wrote it
	Skew      int64  `json:"skew_ms,omitempty"`   // how far its dates are behind the clock
	NotAfter  int64  `json:"not_after,omitempty"` // when its corrected dates were found to lie in the future
	Open      bool   `json:"open,omitempty"`      // chunks are being added
	Local     bool   `json:"local,omitempty"`     // not all of its files are in a bucket

	writing   bool            // the last chunk is not sealed
	chunks    []chunk.Summary // nil once the page is closed and its index is saved
	uploading int             // files in the queue
	// notes is nil for a page from an earlier process, until editNotes is called.
	notes *pageNotes
}

// pageNotes is the state of a page that this process has written, cut or found damaged. Most pages of a large archive
// have none, which halves their memory.
type pageNotes struct {
	hidden  Extent     // of the chunks that are unlisted, but not condemned
	closed  int        // how many of the unlisted chunks are past their grace
	closing []deadline // of the others, the oldest first
	freeing int64      // bytes that are condemned, but not deleted
	began   time.Time  // monotonic; zero = another process wrote the page
	beganAt int64      // the run's clock then

	missing int               // groups that begin in chunks without a file
	damaged map[uint64]string // groups that a read has failed for, with the key of the chunk
}

// readNotes returns a copy of the page's notes, or empty ones.
func (p *page) readNotes() pageNotes {
	if p.notes == nil {
		return pageNotes{}
	}
	return *p.notes
}

// editNotes returns the page's notes, which it creates if there are none.
func (p *page) editNotes() *pageNotes {
	if p.notes == nil {
		p.notes = new(pageNotes)
	}
	return p.notes
}

// MarshalJSON stores hidden chunks like listed ones, so that hiding changes no file.
func (p *page) MarshalJSON() ([]byte, error) {
	type fields page
	stored := fields(*p)
	stored.Extent = p.kept()
	return json.Marshal(stored)
}

// kept adds up the chunks that are listed or hidden.
func (p *page) kept() Extent {
	sum := p.readNotes().hidden
	sum.add(p.Extent)
	return sum
}

// sealed is the number of chunks that take no more records.
func (p *page) sealed() int {
	if p.writing {
		return p.Chunks - 1
	}
	return p.Chunks
}

// firstReadable is the index of the first chunk that readers get.
func (p *page) firstReadable() int { return max(p.Condemned, p.readNotes().closed) }

// summarise sets the totals of the page.
func (p *page) summarise(chunks []chunk.Summary) {
	p.Chunks, p.MinGroup, p.MaxGroup = len(chunks), 1<<64-1, 0
	p.Unlisted, p.Condemned, p.Deleted = min(p.Unlisted, p.Chunks), min(p.Condemned, p.Chunks), min(p.Deleted, p.Chunks)
	p.editNotes().hidden, p.Extent = extentOf(chunks[p.Condemned:p.Unlisted]), extentOf(chunks[p.Unlisted:])
	for _, c := range chunks {
		for _, s := range c.Spans {
			p.MinGroup, p.MaxGroup = min(p.MinGroup, s.Group), max(p.MaxGroup, s.Group)
		}
	}
}

func (t *Track) pageKey(p *page) string { return pageKey(t.key, p) }

func pageKey(track string, p *page) string { return fmt.Sprintf("%s/%010d", track, p.Number) }

// withChunks calls use with the chunks of a page, and with the track's mutex held. It reads the index if it has to.
func (t *Track) withChunks(ctx context.Context, p *page, use func([]chunk.Summary)) error {
	if t.run.Deleted() {
		return errReadDeleted
	}
	t.mu.Lock()
	if p.chunks != nil {
		defer t.mu.Unlock()
		use(p.chunks)
		return nil
	}
	t.mu.Unlock()
	s := t.run.store
	chunks := s.indexes.get(p)
	if chunks == nil {
		var err error
		if chunks, err = t.readIndex(ctx, p); err != nil {
			return s.readFailed(ctx, err)
		}
		s.indexes.put(t.run, p, chunks)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(chunks) > p.Chunks { // the index is newer than the manifest
		p.summarise(chunks)
		t.file.dirty.Store(true)
	}
	use(p.padded(chunks))
	return nil
}

// readIndex reads the index of a closed page, and rebuilds one that is missing or damaged.
func (t *Track) readIndex(ctx context.Context, p *page) ([]chunk.Summary, error) {
	s, key := t.run.store, t.pageKey(p)
	s.Counters.IndexReads.Add(1)
	data, err := t.run.source().read(ctx, key+"/"+indexFile, 0, maxManifest)
	if err == nil {
		var chunks []chunk.Summary
		if chunks, err = chunk.DecodeIndex(data); err == nil {
			return chunks, nil
		}
	}
	if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, chunk.ErrDamaged) {
		return nil, fmt.Errorf("%s/%s: %w", key, indexFile, err)
	}
	chunks, rebuildErr := t.run.source().summariseAll(ctx, key, nil)
	t.mu.Lock()
	kept := p.Chunks - p.Condemned
	t.mu.Unlock()
	if rebuildErr == nil && t.run.twin == nil && kept > 0 && len(chunks) >= kept { // chunks that are missing may come back
		s.log.Warn("index rebuilt", "file", key+"/"+indexFile, "err", err)
		_ = s.writeFailed(t.run.writing(func() error { return s.saveIndex(key, chunks) })) // it is rebuilt again when it is needed
	}
	return chunks, rebuildErr
}

// summariseAll summarises the chunks in the folder of a page. It reads none that known has, by key.
func (f *files) summariseAll(ctx context.Context, key string, known map[string]chunk.Summary) (chunks []chunk.Summary, err error) {
	entries, err := f.allChunks(ctx, key)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		c, ok := known[key+"/"+e.Name]
		if !ok {
			c, _, err = f.summarise(ctx, key+"/"+e.Name, e.Size)
		}
		if errors.Is(err, fs.ErrNotExist) { // retention has deleted it since the listing
			err = nil
			continue
		} else if err != nil {
			return nil, err
		}
		if len(c.Spans) > 0 && c.Name() == e.Name {
			chunks = append(chunks, c)
		}
	}
	sortChunks(chunks)
	return chunks, nil
}

// sortChunks restores the order in which chunks were written.
func sortChunks(chunks []chunk.Summary) {
	slices.SortStableFunc(chunks, func(a, b chunk.Summary) int {
		return cmp.Or(cmp.Compare(a.Spans[0].Arrival, b.Spans[0].Arrival), cmp.Compare(a.Name(), b.Name()))
	})
}

func (s *Store) saveIndex(key string, chunks []chunk.Summary) error {
	if err := s.files.makeFolder(key); err != nil {
		return err
	}
	return s.files.replace(key+"/"+indexFile, chunk.EncodeIndex(chunks))
}
