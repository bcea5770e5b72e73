package archive

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/clip"
	"github.com/moqmesh/moqmesh/internal/archive/store"
)

const (
	// maxCutting bounds the clips that are being cut. Each reads its whole span, and the longest takes 300 MB.
	maxCutting = 8
	// A clip is kept this long after it was last asked for, and all together take at most this much memory.
	clipLife, clipMemory = time.Minute, 128 << 20
	// maxClips bounds their number.
	maxClips = 1000
)

var errBusy = errors.New("too many clips are being cut")

// clipCache cuts each clip once for all requests that want it at about the same time. The zero value is ready.
type clipCache struct {
	mu      sync.Mutex
	clips   map[clipKey]*cachedClip
	cutting int
}

type clipKey struct {
	run    *store.Run
	req    clip.Request
	oldest uint64 // sum of the first timestamps of the tracks that begin after the span does
}

// keyOf names the clip for a request. A span whose start retention has deleted begins later, and is then another clip.
func keyOf(run *store.Run, req clip.Request) clipKey {
	key := clipKey{run: run, req: req}
	for _, t := range run.Tracks() {
		if e := t.Extent(); t.Format().Kind != "" && e.Groups > 0 && t.Time(e.MinTime) > req.From {
			key.oldest += e.MinTime
		}
	}
	return key
}

type cachedClip struct {
	done chan struct{} // is closed when the rest is set
	clip *clip.Clip    // nil = it has failed
	used time.Time
}

func (c *clipCache) get(ctx context.Context, run *store.Run, req clip.Request) (*clip.Clip, error) {
	key := keyOf(run, req)
	for {
		entry, ours := c.claim(time.Now(), key)
		if entry == nil {
			return nil, errBusy
		}
		if ours {
			cut, err := clip.Cut(ctx, run, req)
			c.settle(time.Now(), key, entry, cut)
			return cut, err
		}
		select {
		case <-entry.done:
			if entry.clip != nil { // else its client may just have left
				return entry.clip, nil
			}
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// claim returns the entry of a clip; nil = too many are being cut. ours: the caller has to cut it, and call settle.
func (c *clipCache) claim(now time.Time, key clipKey) (entry *cachedClip, ours bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if entry = c.clips[key]; entry != nil && (entry.clip == nil || now.Sub(entry.used) < clipLife) {
		entry.used = now
		return entry, false
	}
	if c.cutting == maxCutting {
		return nil, false
	}
	if c.clips == nil {
		c.clips = make(map[clipKey]*cachedClip)
	}
	c.cutting++
	c.clips[key] = &cachedClip{done: make(chan struct{})}
	return c.clips[key], true
}

func (c *clipCache) settle(now time.Time, key clipKey, entry *cachedClip, cut *clip.Clip) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cutting--
	entry.clip, entry.used = cut, now
	close(entry.done)
	if cut == nil {
		delete(c.clips, key)
		return
	}
	memory := cut.Memory()
	for k, other := range c.clips {
		if other == entry || other.clip == nil {
			continue
		}
		if memory += other.clip.Memory(); now.Sub(other.used) >= clipLife || memory > clipMemory || len(c.clips) > maxClips {
			memory -= other.clip.Memory()
			delete(c.clips, k)
		}
	}
}
