// Package thumbnails gets the thumbnails of live broadcasts from transcoders, once for all who ask at about the same time.
package thumbnails

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// MaxAge is how long an answer is kept, here and in HTTP caches.
	MaxAge = 2 * time.Second
	// timeout is how long a worker's answer is awaited.
	timeout = thumbnail.Timeout + 5*time.Second
)

// Errors of [Cache.Get], besides a [thumbnail.Refusal].
var (
	ErrNotLive  = errors.New("the broadcast is not live")
	ErrNoWorker = errors.New("no transcoder offers the thumbnail")
)

// Image is a thumbnail.
type Image struct {
	Run  string // of the broadcast; "" = its catalog names none
	JPEG []byte // all callers share it
}

// Cache keeps what workers have answered. It is safe for concurrent use.
type Cache struct {
	origin  *moq.Origin
	loading sync.WaitGroup

	mu      sync.Mutex // guards what follows
	entries map[route]*entry
	memory  *share.Pool[*entry]
	closed  bool
}

// route says what is announced for a broadcast. Another publisher or worker is another route, and so has another entry.
type route struct{ source, offer *moq.Broadcast }

// entry is an answer, which may still be on its way.
type entry struct {
	route
	cancel context.CancelFunc
	donec  chan struct{} // closed when image and err are set
	image  Image
	err    error
}

// New returns a cache that keeps at most a number of bytes, which accounts share.
func New(origin *moq.Origin, bytes int64) *Cache {
	return &Cache{origin: origin, entries: make(map[route]*entry), memory: share.New[*entry](bytes)}
}

// Get returns a recent image of a broadcast. It follows one change of publisher or worker.
func (c *Cache) Get(ctx context.Context, broadcast string) (Image, error) {
	const attempts = 2
	for range attempts {
		asked, err := c.find(broadcast)
		if err != nil {
			return Image{}, err
		}
		image, err := c.await(ctx, share.Account(broadcast), asked)
		if now, _ := c.find(broadcast); now == asked {
			return image, err
		}
	}
	return Image{}, moq.ErrUnroutable
}

func (c *Cache) find(broadcast string) (route, error) {
	r := route{c.announced(broadcast), c.announced(thumbnail.Path(broadcast))}
	switch {
	case r.source == nil:
		return route{}, ErrNotLive
	case r.offer == nil:
		return route{}, ErrNoWorker
	}
	return r, nil
}

// announced returns the broadcast that is announced at exactly a path, or nil.
func (c *Cache) announced(path string) *moq.Broadcast {
	b, suffix, err := c.origin.Find(path, moq.Reader{Hidden: true})
	if err != nil || suffix != "" {
		return nil
	}
	return b
}

func (c *Cache) await(ctx context.Context, account string, r route) (Image, error) {
	e := c.entryFor(account, r)
	if e == nil {
		return Image{}, moq.ErrClosed
	}
	select {
	case <-e.donec:
		return e.image, e.err
	case <-ctx.Done():
		return Image{}, context.Cause(ctx)
	}
}

// entryFor returns the entry of a route, and starts to load it if it is new; nil = the cache is closed.
func (c *Cache) entryFor(account string, r route) *entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil
	}
	if c.entries[r] == nil {
		ctx, cancel := context.WithCancel(context.Background())
		e := &entry{route: r, cancel: cancel, donec: make(chan struct{})}
		c.entries[r] = e
		c.loading.Go(func() { c.hold(ctx, account, e) })
	}
	return c.entries[r]
}

// hold loads an entry, and keeps it for MaxAge or until ctx ends.
func (c *Cache) hold(ctx context.Context, account string, e *entry) {
	defer c.remove(e)
	loading, cancel := context.WithTimeoutCause(ctx, timeout, moq.ErrTimeout)
	e.image, e.err = read(loading, e.route)
	cancel()
	close(e.donec)
	c.charge(account, e)
	select {
	case <-time.After(MaxAge):
	case <-ctx.Done():
	}
}

// charge counts the memory of an entry. At the limit, the account that has the most loses its oldest entries.
func (c *Cache) charge(account string, e *entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, evicted := range c.memory.Put(account, e, int64(len(e.image.JPEG))) {
		evicted.cancel()
	}
}

func (c *Cache) remove(e *entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e.cancel()
	c.memory.Release(e)
	delete(c.entries, e.route)
}

// Close makes all present and later calls of Get fail, and waits for the cache's goroutines.
func (c *Cache) Close() {
	c.mu.Lock()
	c.closed = true
	for _, e := range c.entries {
		e.cancel()
	}
	c.mu.Unlock()
	c.loading.Wait()
}
