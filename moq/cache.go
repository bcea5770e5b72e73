package moq

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// CacheExpiry is how long a group stays after it was last read or written, unless it is the newest
// of its track.
const CacheExpiry = 30 * time.Second

// Cache limits the memory for all groups of an Origin, bookkeeping included. When it is full, it
// drops the groups that were written or fetched least recently, but never the newest group of a
// live track. Groups of replays go first, as long as they take more than an eighth of it. See also
// [Cache.Share].
type Cache struct {
	capacity atomic.Int64 // bytes; 0 = no limit
	maxAge   atomic.Int64 // nanoseconds; 0 = no limit
	used     atomic.Int64 // bytes
	groups   atomic.Int64
	evicted  atomic.Int64 // groups dropped to free memory
	expired  atomic.Int64 // groups dropped because of their age
	shed     atomic.Int64 // see CacheStats
	unmerged atomic.Int64 // see CacheStats
	clock    atomic.Int64 // the time of the last SetTime or Advance, in Unix ms
	head     int          // bytes of each payload that are stored; 0 = all

	spawn   func(job func()) // see Origin.WakeWith; nil = none
	sharing *sharing         // nil = it is not shared

	mu          sync.Mutex
	began       time.Time             // of the first Advance
	now         time.Time             // as of the last Advance
	partitions  map[string]*partition // by account; a cache that is not shared has only ""
	replayBytes int64                 // the part of used that belongs to replays
}

// partition holds the groups of one account, and exists while there are any. Guarded by Cache.mu.
type partition struct {
	account string
	bytes   int64
	first   cacheEntry // head of a ring of groups that can be dropped, least recently used first
	replays cacheEntry // the same for groups of replays
	kept    cacheEntry // the same for groups that were found to be the newest of their track
}

// partitionLocked returns the partition for the groups of a track.
func (c *Cache) partitionLocked(t *Track) *partition {
	account := c.sharing.accountOf(t)
	p := c.partitions[account]
	if p == nil {
		p = &partition{account: account}
		for _, head := range p.rings() {
			head.prev, head.next = head, head
		}
		c.partitions[account] = p
	}
	return p
}

// rings returns the heads of all rings, in the order in which a full cache gives up their groups.
func (p *partition) rings() [3]*cacheEntry { return [...]*cacheEntry{&p.replays, &p.first, &p.kept} }

// replayShare is the part of a full cache, as a divisor, that replays can keep. A busy relay's cache is always full, so without
// it every fetched group would be dropped as it arrives.
const replayShare = 8

// cacheEntry is a group's place in one of the rings. Guarded by Cache.mu.
type cacheEntry struct {
	prev, next *cacheEntry // nil if in none
	group      *Group
	partition  *partition
	touched    time.Time
	counted    int64 // bytes counted for the group; 0 = not in the cache
	replay     bool
	kept       bool // it is in partition.kept
}

// NewCache returns a cache of capacity bytes; 0 means unlimited.
func NewCache(capacity int64) *Cache {
	c := &Cache{partitions: make(map[string]*partition)}
	c.capacity.Store(capacity)
	return c
}

// NewHeadCache returns a cache that stores only the first head bytes of each frame's payload. The
// rest reads as zeros, and counts towards capacity although it takes no memory. It is for
// subscribers that count or time frames, such as load generators; never serve others from it.
func NewHeadCache(capacity int64, head int) *Cache {
	c := NewCache(capacity)
	c.head = max(head, 1)
	return c
}

// stored returns how much of a payload of this size is stored.
func (c *Cache) stored(size int) int {
	if c.head > 0 {
		return min(size, c.head)
	}
	return size
}

// SetCapacity changes the limit. It takes effect with the next write or Advance.
func (c *Cache) SetCapacity(bytes int64) { c.capacity.Store(bytes) }

// SetMaxAge limits how long groups are kept after they were last written or fetched, except the
// newest of each track, and limits each track's own MaxAge. Zero: no limit.
func (c *Cache) SetMaxAge(d time.Duration) { c.maxAge.Store(int64(d)) }

// clamp applies that limit to a track's MaxAge.
func (c *Cache) clamp(d time.Duration) time.Duration {
	if limit := time.Duration(c.maxAge.Load()); limit > 0 {
		return min(d, limit)
	}
	return d
}

// CacheStats are statistics of a cache.
type CacheStats struct {
	Capacity int64 // bytes; 0 = no limit
	Used     int64 // bytes
	Groups   int64 // current number
	Evicted  int64 // dropped to free memory
	Expired  int64 // dropped because of their age
	Unmerged int64 // objects that did not become frames: they came too late, or their group had broken off
	Ceiling  int64 // bytes, see [Cache.Share]; 0 = the cache is not shared
	Shed     int64 // the evicted groups that the ceiling dropped while they were in use
}

// Stats returns the current statistics.
func (c *Cache) Stats() CacheStats {
	var ceiling int64
	if c.sharing != nil {
		ceiling = c.sharing.ceiling.Load()
	}
	return CacheStats{
		Shed:     c.shed.Load(), // first, so that it never exceeds Evicted
		Ceiling:  ceiling,
		Capacity: c.capacity.Load(),
		Used:     c.used.Load(),
		Groups:   c.groups.Load(),
		Evicted:  c.evicted.Load(),
		Expired:  c.expired.Load(),
		Unmerged: c.unmerged.Load(),
	}
}

// charge counts more bytes for g and makes it the most recently used.
func (c *Cache) charge(g *Group, bytes int64) {
	c.mu.Lock()
	e := &g.entry
	if e.group == nil {
		e.group, e.replay = g, g.track.b.IsReplay()
		e.partition = c.partitionLocked(g.track)
		c.groups.Add(1)
	}
	e.unlink()
	c.countLocked(e, bytes)
	e.touched = c.now
	e.link(e.ring())
	c.mu.Unlock()
}

// countLocked sets the bytes of an entry.
func (c *Cache) countLocked(e *cacheEntry, bytes int64) {
	c.used.Add(bytes - e.counted)
	e.partition.bytes += bytes - e.counted
	if e.replay {
		c.replayBytes += bytes - e.counted
	}
	e.counted = bytes
}

// ring returns the head of the ring for an entry that can be dropped.
func (e *cacheEntry) ring() *cacheEntry {
	if e.replay {
		return &e.partition.replays
	}
	return &e.partition.first
}

// touch makes g the most recently used.
func (c *Cache) touch(g *Group) {
	c.mu.Lock()
	if e := &g.entry; e.counted > 0 {
		e.unlink()
		e.touched = c.now
		e.link(e.ring())
	}
	c.mu.Unlock()
}

// keep removes g from the groups that can be dropped.
func (c *Cache) keep(g *Group) {
	c.mu.Lock()
	if e := &g.entry; e.counted > 0 {
		e.unlink()
		e.link(&e.partition.kept)
		e.kept = true
	}
	c.mu.Unlock()
}

// free makes g the next to be dropped, if it was kept.
func (c *Cache) free(g *Group) {
	c.mu.Lock()
	if e := &g.entry; e.kept {
		e.unlink()
		if c.recentLocked(e) { // at the front it would shield the older ones
			e.link(e.ring())
		} else {
			e.link(e.ring().next)
		}
	}
	c.mu.Unlock()
}

// release removes g.
func (c *Cache) release(g *Group) {
	c.mu.Lock()
	if e := &g.entry; e.counted > 0 {
		e.unlink()
		c.countLocked(e, 0)
		c.groups.Add(-1)
		if e.partition.bytes == 0 {
			delete(c.partitions, e.partition.account)
		}
	}
	c.mu.Unlock()
}

func (e *cacheEntry) unlink() {
	if e.next == nil {
		return
	}
	e.prev.next, e.next.prev = e.next, e.prev
	e.prev, e.next, e.kept = nil, nil, false
}

// link inserts e before another entry.
func (e *cacheEntry) link(before *cacheEntry) {
	e.prev, e.next = before.prev, before
	before.prev.next, before.prev = e, e
}

// SetTime is [Cache.Advance] for a cache whose groups must not expire. New groups are dated by that time, which tells a relay
// whether their stream was public by then.
func (c *Cache) SetTime(now time.Time) { c.clock.Store(now.UnixMilli()) }

// Advance sets the time and drops groups that are too old. Call it about once a second. Groups
// that were written before the first call count as written then.
func (c *Cache) Advance(now time.Time) {
	c.SetTime(now)
	c.mu.Lock()
	c.began, c.now = cmp.Or(c.began, now), now
	partitions := slices.Collect(maps.Values(c.partitions))
	c.mu.Unlock()
	expiry := c.clamp(CacheExpiry)
	for _, p := range partitions {
		c.drop(p, &c.expired, ErrExpired, func(e *cacheEntry) bool { return now.Sub(cmp.Or(e.touched, c.began)) >= expiry })
	}
	if c.sharing != nil {
		c.sharing.stalled.Store(false)
	}
	c.enforce()
}

// enforce drops groups until the cache is below its capacity, if possible. It takes track locks, so
// call it without any.
func (c *Cache) enforce() {
	limit := c.capacity.Load()
	full := limit > 0 && c.used.Load() > limit
	if c.sharing == nil {
		if full {
			c.trim(limit)
		}
		return
	}
	if full {
		c.trimShared(limit)
	}
	if c.used.Load() > c.sharing.ceiling.Load() {
		c.enforceCeiling()
	}
}

// trim fits a cache that is not shared to its capacity.
func (c *Cache) trim(capacity int64) {
	c.mu.Lock()
	p := c.partitions[""]
	c.mu.Unlock()
	if p != nil {
		c.drop(p, &c.evicted, ErrEvicted, func(*cacheEntry) bool { return c.used.Load() > capacity })
	}
}

// drop removes groups of a partition while due returns true, the least recently used first. due is
// called with the cache's lock held. The newest groups of live tracks stay. Each group that is checked
// leaves the ring, so it is not checked again until it is used.
func (c *Cache) drop(p *partition, counter *atomic.Int64, reason error, due func(*cacheEntry) bool) {
	for g := c.victim(p, due); g != nil; g = c.victim(p, due) {
		if g.track.evict(g, reason) {
			counter.Add(1)
		}
	}
}

// victim returns the least recently used group of a partition that can be dropped.
func (c *Cache) victim(p *partition, due func(*cacheEntry) bool) *Group {
	c.mu.Lock()
	defer c.mu.Unlock()
	rings := [...]*cacheEntry{&p.first, &p.replays}
	if c.replayBytes > c.capacity.Load()/replayShare {
		rings[0], rings[1] = rings[1], rings[0]
	}
	for _, head := range rings {
		if e := head.next; e != head && due(e) {
			return e.group
		}
	}
	return nil
}
