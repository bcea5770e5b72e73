package presentation

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/share/quota"
)

// maxLoads bounds the segments that are fetched at once. Further requests wait.
const maxLoads = 64

// Cache has the segments that no live playlist lists: those of recordings, and those that have just left a window.
type Cache struct {
	Pinned *quota.Quota // what playlists hold; the cache has what they leave of it
	loads  *quota.Semaphore

	mu      sync.Mutex // guards what follows
	entries map[cacheKey]*cacheEntry
	loaded  *share.Pool[cacheKey]
}

type cacheKey struct {
	rendition *Rendition
	sequence  uint64
	joined    int // further segments
	cut       int // frames of the last one; 0 = all
}

func (k cacheKey) account() string { return share.Account(k.rendition.Of.Broadcast) }

type cacheEntry struct {
	key     cacheKey
	loaded  chan struct{} // closed when parts or err is set
	parts   []parts.Part
	err     error
	expires time.Time
}

// NewCache returns a cache that shares so many bytes with the playlists.
func NewCache(capacity int64) *Cache {
	return &Cache{
		Pinned: quota.New(capacity), loads: quota.NewSemaphore(capacity/8, maxLoads),
		entries: make(map[cacheKey]*cacheEntry), loaded: share.New[cacheKey](capacity),
	}
}

// get returns a segment of about a size. If it is not here, the first caller loads it for all, and it is kept for keep.
func (c *Cache) get(ctx context.Context, key cacheKey, size int64, keep time.Duration, load func() ([]parts.Part, error)) ([]parts.Part, error) {
	e, _ := c.entry(key, false)
	if e == nil {
		release, err := c.loads.Acquire(ctx, key.account(), size)
		if err != nil {
			return nil, cmp.Or(context.Cause(ctx), message.ErrBusy)
		}
		var first bool
		if e, first = c.entry(key, true); first {
			e.parts, e.err = load()
			c.store(e, keep)
		}
		release()
	}
	select {
	case <-e.loaded:
		return e.parts, e.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// put adds a segment that the caller has.
func (c *Cache) put(key cacheKey, segment []parts.Part, keep time.Duration) {
	if e, first := c.entry(key, true); first {
		e.parts = segment
		c.store(e, keep)
	}
}

// entry looks a segment up. With create it adds a missing one, which the caller must then store.
func (c *Cache) entry(key cacheKey, create bool) (e *cacheEntry, created bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.loaded.Touch(key)
	e = c.entries[key]
	if e != nil || !create {
		return e, false
	}
	e = &cacheEntry{key: key, loaded: make(chan struct{})}
	c.entries[key] = e
	return e, true
}

func (c *Cache) store(e *cacheEntry, keep time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(e.loaded)
	if e.err != nil {
		delete(c.entries, e.key)
		return
	}
	e.expires = time.Now().Add(keep)
	c.trimLocked()
	c.removeLocked(c.loaded.Put(e.key.account(), e.key, int64(parts.Size(e.parts)))...)
}

// trim drops what playlists no longer leave room for: the least recently used segments of the account with the most.
func (c *Cache) trim() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.trimLocked()
}

func (c *Cache) trimLocked() {
	c.removeLocked(c.loaded.SetLimit(c.Pinned.Limit() - c.Pinned.Used())...)
}

func (c *Cache) removeLocked(keys ...cacheKey) {
	c.loaded.Release(keys...)
	for _, key := range keys {
		delete(c.entries, key)
	}
}

// Expire drops the segments whose time is up, and those of presentations that have stopped, whose playlists they would keep in memory.
func (c *Cache) Expire(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key, e := range c.entries {
		if (now.After(e.expires) || key.rendition.Of.Stopped()) && c.loaded.Has(key) {
			c.removeLocked(key)
		}
	}
}

// Size returns the bytes of all segments, also of those that playlists hold.
func (c *Cache) Size() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.loaded.Used() + c.Pinned.Used()
}
