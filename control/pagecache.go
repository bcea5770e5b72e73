package control

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"
)

// pageCache keeps what pages read from the store: they update themselves every few seconds. The zero value is ready for use.
type pageCache[V any] struct {
	mu      sync.Mutex // guards entries, and until in each
	entries map[string]*cached[V]
}

// cached is one reading of a key, which all pages share that ask for it.
type cached[V any] struct {
	began time.Time
	until time.Time // zero while it is being read

	done  chan struct{} // closed once value and err are set
	value V
	err   error
}

var errNotRead = errors.New("reading for this page has failed")

const (
	pageAge        = 10 * time.Second // of what a page shows, unless reading takes long: see countShare
	countShare     = 20               // reading takes at most one part in this many of the time
	maxCachedPages = 64
)

// get returns what read returns for a key, or has returned a moment ago. It does not wait for other keys.
func (c *pageCache[V]) get(ctx context.Context, key string, read func(ctx context.Context, now time.Time) (V, error)) (value V, err error) {
	e, isNew := c.entry(key)
	if isNew {
		defer c.finish(e)                                                         // also if read panics
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeTime) // others get the result, too
		defer cancel()
		e.value, e.err = read(ctx, now())
		return e.value, e.err
	}
	select {
	case <-e.done:
		return e.value, e.err
	case <-ctx.Done():
		return value, context.Cause(ctx)
	}
}

// entry returns the present reading of a key. The caller has to read and finish a new one.
func (c *pageCache[V]) entry(key string) (_ *cached[V], isNew bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[key]
	if e != nil && (e.until.IsZero() || time.Now().Before(e.until)) {
		return e, false
	}
	if c.entries == nil {
		c.entries = make(map[string]*cached[V])
	}
	if e == nil && len(c.entries) >= maxCachedPages {
		byAge := func(a, b string) int { return c.entries[a].began.Compare(c.entries[b].began) }
		delete(c.entries, slices.MinFunc(slices.Collect(maps.Keys(c.entries)), byAge))
	}
	e = &cached[V]{began: time.Now(), done: make(chan struct{}), err: errNotRead}
	c.entries[key] = e
	return e, true
}

func (c *pageCache[V]) finish(e *cached[V]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e.until = time.Now().Add(pageAge)
	if e.err == nil {
		e.until = e.began.Add(max(pageAge, countShare*time.Since(e.began)))
	}
	close(e.done)
}

// forget makes the next get of a key read again, so that operators see what they have changed.
func (c *pageCache[V]) forget(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.entries, key)
}
