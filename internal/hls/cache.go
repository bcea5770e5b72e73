package hls

import (
	"container/list"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/hls/parts"
)

// maxLoads bounds the segments that are fetched at once. Further requests wait.
const maxLoads = 64

// cache has the segments that no live playlist lists: those of recordings, and those that have just left a window.
type cache struct {
	capacity int64
	pinned   atomic.Int64 // bytes that playlists hold, which count against the capacity
	loads    chan struct{}

	mu      sync.Mutex // guards what follows
	used    int64
	entries map[cacheKey]*cacheEntry
	order   list.List // of loaded entries, the least recently used first
}

type cacheKey struct {
	rendition *rendition
	sequence  uint64
}

type cacheEntry struct {
	key     cacheKey
	loaded  chan struct{} // closed when parts or err is set
	parts   []parts.Part
	err     error
	expires time.Time
	place   *list.Element
}

func newCache(capacity int64) *cache {
	return &cache{capacity: capacity, loads: make(chan struct{}, maxLoads), entries: make(map[cacheKey]*cacheEntry)}
}

// get returns a segment. If it is not here, the first caller loads it for all, and it is kept for keep.
func (c *cache) get(ctx context.Context, key cacheKey, keep time.Duration, load func() ([]parts.Part, error)) ([]parts.Part, error) {
	e, _ := c.entry(key, false)
	if e == nil {
		select {
		case c.loads <- struct{}{}:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		var first bool
		if e, first = c.entry(key, true); first {
			e.parts, e.err = load()
			c.store(e, keep)
		}
		<-c.loads
	}
	select {
	case <-e.loaded:
		return e.parts, e.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// put adds a segment that the caller has.
func (c *cache) put(key cacheKey, segment []parts.Part, keep time.Duration) {
	if e, first := c.entry(key, true); first {
		e.parts = segment
		c.store(e, keep)
	}
}

// entry looks a segment up. With create it adds a missing one, which the caller must then store.
func (c *cache) entry(key cacheKey, create bool) (e *cacheEntry, created bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e = c.entries[key]; e != nil && e.place != nil {
		c.order.MoveToBack(e.place)
	}
	if e != nil || !create {
		return e, false
	}
	e = &cacheEntry{key: key, loaded: make(chan struct{})}
	c.entries[key] = e
	return e, true
}

func (c *cache) store(e *cacheEntry, keep time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(e.loaded)
	if e.err != nil {
		delete(c.entries, e.key)
		return
	}
	e.expires, e.place = time.Now().Add(keep), c.order.PushBack(e)
	c.used += int64(parts.Size(e.parts))
	for c.order.Len() > 0 && c.used+c.pinned.Load() > c.capacity {
		c.removeLocked(c.order.Front().Value.(*cacheEntry))
	}
}

func (c *cache) removeLocked(e *cacheEntry) {
	c.order.Remove(e.place)
	delete(c.entries, e.key)
	c.used -= int64(parts.Size(e.parts))
}

// expire drops the segments whose time is up.
func (c *cache) expire(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.entries {
		if e.place != nil && now.After(e.expires) {
			c.removeLocked(e)
		}
	}
}

// size returns the bytes of all segments, also of those that playlists hold.
func (c *cache) size() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.used + c.pinned.Load()
}

// full reports whether playlists hold all memory.
func (c *cache) full() bool { return c.pinned.Load() >= c.capacity }
