package store

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// A scrub lists a page every scrubPace, because buckets charge for that. The next one begins scrubPause after its end.
const scrubPace, scrubPause = time.Second, 24 * time.Hour

// Scrub looks for chunks that are missing or cut short, until ctx ends. It reads none. [Run.Unreadable] has the result.
func (s *Store) Scrub(ctx context.Context) {
	for ctx.Err() == nil {
		for t, p := range s.pages() {
			if timing.Sleep(ctx, scrubPace) != nil {
				return
			}
			t.scrub(ctx, p)
		}
		_ = timing.Sleep(ctx, scrubPause) // the loop looks at ctx
	}
}

func (t *Track) scrub(ctx context.Context, p *page) {
	t.mu.Lock()
	sealed := p.sealed() // later chunks may be missing from the listing
	t.mu.Unlock()
	s, key := t.run.store, t.pageKey(p)
	entries, err := s.files.allChunks(ctx, key)
	if err != nil {
		_ = s.readFailed(ctx, err)
		return
	}
	sizes := make(map[string]int64, len(entries))
	for _, e := range entries {
		sizes[e.Name] = e.Size
	}
	var lost int64
	_ = t.withChunks(ctx, p, func(chunks []chunk.Summary) { // the error is logged
		var present []chunk.Summary
		for i := p.Condemned; i < len(chunks); i++ {
			if c := chunks[i]; i >= sealed || sizes[c.Name()] >= int64(c.Size) {
				present = append(present, c)
			}
		}
		lost = p.notePresent(present)
	})
	if lost > 0 {
		s.Counters.ReadErrors.Add(1)
		s.log.Warn("chunks are missing", "file", key, "bytes", lost, "cure", "see moqmesh-archive verify")
	}
}
