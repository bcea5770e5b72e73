package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
)

// maxDamaged bounds the groups of a page whose failed reads are remembered.
const maxDamaged = 2048

// ErrUnreadable is the error for frames that are listed, but whose chunk is missing or damaged.
var ErrUnreadable = errors.New("recorded, but missing or damaged")

// errReadDeleted is the error for reading a run that was deleted on purpose.
var errReadDeleted = fmt.Errorf("%w: %w", ErrNotFound, ErrDeleted)

// partFailed returns the error for a part that could not be read or decoded. It is fs.ErrNotExist if retention has just deleted it.
func (t *Track) partFailed(ctx context.Context, p part, cause error) error {
	s := t.run.store
	if !errors.Is(cause, fs.ErrNotExist) && !errors.Is(cause, chunk.ErrDamaged) {
		return s.readFailed(ctx, cause)
	}
	parts, _, err := t.locate(ctx, p.Group)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(parts, func(o part) bool { return o.key == p.key }) {
		return fs.ErrNotExist
	}
	t.withPageOf(p, func(page *page) {
		notes := page.editNotes()
		if notes.damaged == nil {
			notes.damaged = make(map[uint64]string)
		}
		if len(notes.damaged) < maxDamaged {
			notes.damaged[p.Group] = p.key
		}
	})
	_ = s.readFailed(ctx, cause) // it names files, which are for the log only
	return fmt.Errorf("group %d: %w", p.Group, ErrUnreadable)
}

// partRead notes that all frames of a part were good.
func (t *Track) partRead(p part) {
	t.withPageOf(p, func(page *page) {
		if page.readNotes().damaged[p.Group] == p.key {
			delete(page.notes.damaged, p.Group)
		}
	})
}

// withPageOf calls use with the page of a part, and with the track's mutex held.
func (t *Track) withPageOf(p part, use func(*page)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, page := range t.state.Pages {
		if page.MinGroup <= p.Group && p.Group <= page.MaxGroup && t.pageKey(page) == path.Dir(p.key) {
			use(page)
		}
	}
}

// Unreadable returns how many groups are known to be missing or damaged, from reads and from [Store.Scrub].
func (r *Run) Unreadable() (groups int) {
	for _, t := range r.Tracks() {
		t.mu.Lock()
		for _, p := range t.state.Pages {
			if p.notes != nil {
				groups += max(p.notes.missing, len(p.notes.damaged))
			}
		}
		t.mu.Unlock()
	}
	return groups
}

// notePresent compares the chunks that exist with those that are kept, and returns the bytes that are missing.
func (p *page) notePresent(chunks []chunk.Summary) (lost int64) {
	kept, present := p.kept(), extentOf(chunks)
	lost = kept.Bytes - present.Bytes
	if lost > 0 {
		p.editNotes().missing = max(kept.Groups-present.Groups, 1)
	} else if p.notes != nil {
		p.notes.missing = 0
	}
	return lost
}

// padded puts empty chunks in place of those that a rebuilt index lacks. Retention deletes from the front, so they go there. If the
// page's first group is lost, one of them stands for it, so that readers get ErrUnreadable and do not take it for a pause.
func (p *page) padded(chunks []chunk.Summary) []chunk.Summary {
	lacking := p.Chunks - len(chunks)
	if lacking <= 0 {
		return chunks
	}
	empty := slices.Repeat([]chunk.Summary{{Spans: []chunk.Span{{Group: 1<<64 - 1}}}}, lacking)
	if e := p.kept(); lacking > p.Condemned && p.notePresent(chunks) > 0 && !hasGroup(chunks, p.MinGroup) {
		empty[lacking-1].Spans = []chunk.Span{{Group: p.MinGroup, Timestamp: e.MinTime, Latest: e.MinTime, Arrival: e.First, Frames: 1, Last: chunk.Cut}}
	}
	return append(empty, chunks...)
}

func hasGroup(chunks []chunk.Summary, group uint64) bool {
	return slices.ContainsFunc(chunks, func(c chunk.Summary) bool {
		return slices.ContainsFunc(c.Spans, func(s chunk.Span) bool { return s.Group == group })
	})
}
