package server

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/clip"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/share/quota"
)

const (
	// maxCutting bounds the clips that one account has cut at a time.
	maxCutting = 8
	// clipLife is how long a clip is kept after its last request.
	clipLife = time.Minute
	// minClipMemory is the least that a clip counts for, which bounds their number.
	minClipMemory = 64 << 10
)

var (
	errCuts      = fmt.Errorf("this account has %d clips being cut already", maxCutting)
	errDownloads = errors.New("too many clips are being sent, and this account has its share")
	errMemory    = errors.New("the memory for clips is in use, and this account has its share")
	errEvicted   = errors.New("the archive is full, and this account had more than its share")
)

// clipCache cuts each clip once for all requests that want it at about the same time, and has the limits of those requests.
type clipCache struct {
	buffers   *clip.Buffers
	memory    *quota.Quota // of cuts, clips and downloads
	downloads *quota.Quota

	mu      sync.Mutex // guards what follows, and the entries
	clips   map[clipKey]*cachedClip
	idle    *share.Pool[*cachedClip] // the clips without users, which give way before anything else does
	cutting map[string]int           // by account
}

// init prepares the cache for so many bytes in all.
func (c *clipCache) init(memory int64) {
	c.buffers, c.memory, c.downloads = clip.NewBuffers(memory/4), quota.New(memory-memory/4), quota.New(maxDownloads)
	c.clips, c.idle, c.cutting = make(map[clipKey]*cachedClip), share.New[*cachedClip](c.memory.Limit()), make(map[string]int)
}

type clipKey [sha256.Size]byte

// keyOf names the clip of some parts. It is another clip once retention has deleted the start of one, or its run has gone on.
func keyOf(parts []clip.Part) clipKey {
	var b []byte
	for _, p := range parts {
		b = fmt.Appendf(b, "\n%p %#v %d %t %d", p.Run, p.Request, p.Origin, p.Ends, min(p.Run.MediaEnd(), p.To))
		for _, t := range p.Run.Tracks() {
			if e := t.Extent(); t.Format().Kind != "" && e.Groups > 0 && t.Time(e.MinTime) > p.From {
				b = fmt.Appendf(b, " %d", e.MinTime)
			}
		}
	}
	return sha256.Sum256(b)
}

type cachedClip struct {
	key     clipKey
	parts   []clip.Part
	account string
	lease   *quota.Lease
	held    context.Context // ends when the lease is evicted
	size    int64           // of the lease

	done   chan struct{} // is closed when clip or err is set
	clip   *clip.Clip
	err    error // nil without a clip: the request that was cutting it has ended
	users  int
	expiry *time.Timer // nil = it has never been idle
}

// deleted reports whether one of the runs that were asked for has been deleted.
func (e *cachedClip) deleted() bool {
	return slices.ContainsFunc(e.parts, func(p clip.Part) bool { return p.Run.Deleted() })
}

// get returns the entry of a clip that is cut. The caller must call put.
func (c *clipCache) get(ctx context.Context, parts []clip.Part) (*cachedClip, error) {
	for {
		e, ours, err := c.claim(parts)
		if err != nil {
			return nil, err
		}
		if ours {
			c.cut(ctx, e)
		}
		select {
		case <-e.done:
			if err = e.err; e.deleted() {
				err = store.ErrDeleted
			} else if e.clip != nil {
				return e, nil
			}
		case <-ctx.Done():
		}
		c.put(e)
		if err = cmp.Or(context.Cause(ctx), err); err != nil {
			return nil, err
		}
	}
}

// claim adds a user to the entry of a clip. ours: the caller has to cut it.
func (c *clipCache) claim(parts []clip.Part) (e *cachedClip, ours bool, err error) {
	key := keyOf(parts)
	c.mu.Lock()
	defer c.mu.Unlock()
	if e = c.clips[key]; e != nil && e.held.Err() == nil {
		e.users++
		c.idle.Release(e)
		return e, false, nil
	}
	account := share.Account(parts[0].Run.Broadcast)
	if c.cutting[account] == maxCutting {
		return nil, false, errCuts
	}
	c.cutting[account]++
	held, evict := context.WithCancel(context.Background())
	c.clips[key] = &cachedClip{key: key, parts: parts, account: account, lease: c.memory.Lease(account, evict), held: held, done: make(chan struct{}), users: 1}
	return c.clips[key], true, nil
}

func (c *clipCache) cut(ctx context.Context, e *cachedClip) {
	cutting, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	defer context.AfterFunc(e.held, func() { stop(errEvicted) })()
	cut, err := clip.Cut(cutting, e.parts, c.buffers, func(total int64) error { return c.resize(e, total) })
	if err == nil {
		if err = c.resize(e, max(cut.Memory(), minClipMemory)); err != nil {
			cut.Close()
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cutting[e.account]--; c.cutting[e.account] == 0 {
		delete(c.cutting, e.account)
	}
	if err == nil {
		e.clip = cut
	} else if c.forgetLocked(e); ctx.Err() == nil {
		e.err = err
	}
	close(e.done)
}

// resize sets the memory of a clip that is being cut.
func (c *clipCache) resize(e *cachedClip, total int64) error {
	if total > c.memory.Limit() {
		return fmt.Errorf("%w with this archive's clips.memory", clip.ErrTooLong)
	}
	err := c.reserve(e.lease, total-e.size)
	e.size = total
	return err
}

// reserve adds memory to a lease.
func (c *clipCache) reserve(l *quota.Lease, bytes int64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	free := c.memory.Limit() - c.memory.Used()
	c.dropLocked(c.idle.SetLimit(c.idle.Used() + free - bytes)...)
	c.idle.SetLimit(c.memory.Limit())
	if !l.Take(bytes) {
		return errMemory
	}
	return nil
}

// put ends a use of an entry.
func (c *clipCache) put(e *cachedClip) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e.users--; e.users > 0 {
		return
	}
	if c.clips[e.key] != e || e.held.Err() != nil || e.deleted() {
		c.dropLocked(e)
		return
	}
	if e.expiry == nil {
		e.expiry = time.AfterFunc(clipLife, func() { c.expire(e) })
	}
	e.expiry.Reset(clipLife)
	c.dropLocked(c.idle.Put(e.account, e, e.size)...)
}

func (c *clipCache) expire(e *cachedClip) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.idle.Has(e) {
		c.dropLocked(e)
	}
}

// forget has the next request cut a clip anew.
func (c *clipCache) forget(e *cachedClip) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.forgetLocked(e)
}

func (c *clipCache) forgetLocked(e *cachedClip) {
	if c.clips[e.key] == e {
		delete(c.clips, e.key)
	}
}

// dropLocked frees entries that have no users.
func (c *clipCache) dropLocked(entries ...*cachedClip) {
	for _, e := range entries {
		c.forgetLocked(e)
		c.idle.Release(e)
		e.lease.Release()
		if e.expiry != nil {
			e.expiry.Stop()
		}
		if e.clip != nil {
			e.clip.Close()
		}
	}
}
