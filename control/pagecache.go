package control

import (
	"context"
	"sync"
	"time"
)

// pageCache keeps what pages read from the store: they update themselves every few seconds. The zero value is ready for use.
type pageCache[V any] struct {
	mu      sync.Mutex // guards entries; held while reading, so pages put one load on the store however many are open
	entries map[string]cached[V]
}

type cached[V any] struct {
	value V
	err   error
	until time.Time
}

const (
	pageAge        = 10 * time.Second // of what a page shows, unless reading takes long: see countShare
	countShare     = 20               // reading takes at most one part in this many of the time
	maxCachedPages = 64
)

// get returns what read returns for a key, or has returned a moment ago.
func (c *pageCache[V]) get(ctx context.Context, key string, read func(ctx context.Context, now time.Time) (V, error)) (V, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	began := time.Now()
	e := c.entries[key]
	if began.Before(e.until) {
		return e.value, e.err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeTime) // others get the result, too
	defer cancel()
	e.value, e.err = read(ctx, now())
	if e.until = time.Now().Add(pageAge); e.err == nil {
		e.until = began.Add(max(pageAge, countShare*time.Since(began)))
	}
	if c.entries == nil || len(c.entries) >= maxCachedPages {
		c.entries = make(map[string]cached[V])
	}
	c.entries[key] = e
	return e.value, e.err
}

// forget makes the next get of a key read again, so that operators see what they have changed.
func (c *pageCache[V]) forget(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.entries, key)
}
