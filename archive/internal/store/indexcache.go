package store

import (
	"sync"
	"unsafe"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
	"github.com/moqmesh/moqmesh/internal/share"
)

// indexOverhead is the memory of an entry besides its summaries: its page, and its places in the maps.
const indexOverhead = 512

// indexCache keeps the indexes of closed pages. When it is full, the largest account loses those that it has used least recently.
type indexCache struct {
	mu     sync.Mutex
	byPage map[*page][]chunk.Summary
	memory *share.Pool[*page]
}

func newIndexCache(bytes int64) *indexCache {
	return &indexCache{byPage: make(map[*page][]chunk.Summary), memory: share.New[*page](bytes)}
}

func (c *indexCache) get(p *page) []chunk.Summary {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.memory.Touch(p)
	return c.byPage[p]
}

func (c *indexCache) put(run *Run, p *page, chunks []chunk.Summary) {
	size := indexOverhead + cap(chunks)*int(unsafe.Sizeof(chunk.Summary{}))
	for _, summary := range chunks {
		size += cap(summary.Spans) * int(unsafe.Sizeof(chunk.Span{}))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.memory.Release(p)
	c.byPage[p] = chunks
	for _, evicted := range c.memory.Put(share.Account(run.Broadcast), p, int64(size)) {
		delete(c.byPage, evicted)
	}
}
