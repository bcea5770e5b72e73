package moq

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// recentFor is how long a shared cache keeps a group after it was last used, whatever other accounts write. The cache's clock
// moves once a second, so readers have at least two.
const recentFor = 3 * time.Second

// sharing is how accounts share a cache.
type sharing struct {
	ceiling atomic.Int64 // bytes
	account func(path string) string
	dropped func(account string, groups int)

	stalled atomic.Bool // the capacity can evict nothing more before the next Advance
	mu      sync.Mutex  // held while shares are enforced; it comes before the locks of tracks
}

// Share keeps the accounts of a cache from harming each other. Call it before the cache is used.
//
// The capacity then evicts only groups that have not been used for some seconds, and ceiling, in bytes, bounds all groups. Both
// take only from the accounts with the most. At the ceiling these lose first the groups of replays, then the least recently used,
// and last the newest of their tracks, beginning with the largest. account is given the path of a broadcast, or "" if no origin
// has it yet. dropped reports the loss of groups that were still in use. Neither may block or call back.
func (c *Cache) Share(ceiling int64, account func(path string) string, dropped func(account string, groups int)) {
	c.sharing = &sharing{account: account, dropped: dropped}
	c.SetCeiling(ceiling)
}

// SetCeiling changes the ceiling of a shared cache, and does nothing to others. It takes effect with the next write or Advance.
func (c *Cache) SetCeiling(bytes int64) {
	if c.sharing != nil {
		c.sharing.ceiling.Store(bytes)
	}
}

// accountOf returns the account of a track; "" if the cache is not shared.
func (s *sharing) accountOf(t *Track) string {
	if s == nil {
		return ""
	}
	path, _ := t.b.path.Load().(string)
	return s.account(wire.JoinPath(path, t.key.Suffix))
}

// recentLocked reports whether only the ceiling may evict an entry.
func (c *Cache) recentLocked(e *cacheEntry) bool {
	return c.sharing != nil && c.now.Sub(cmp.Or(e.touched, c.began)) < recentFor
}

// trimShared fits a shared cache to its capacity. It goes a little below that, so that not every write has to compare the accounts.
func (c *Cache) trimShared(capacity int64) {
	s := c.sharing
	if s.stalled.Load() || !s.mu.TryLock() {
		return
	}
	defer s.mu.Unlock()
	level, above := c.divide(capacity - capacity/64)
	for _, p := range above {
		c.drop(p, &c.evicted, ErrEvicted, func(e *cacheEntry) bool { return p.bytes > level && !c.recentLocked(e) })
	}
	s.stalled.Store(c.used.Load() > capacity)
}

// enforceCeiling brings the cache an eighth below its ceiling, so that one look at an account's groups makes room for many more.
// Writers wait meanwhile.
func (c *Cache) enforceCeiling() {
	s := c.sharing
	s.mu.Lock()
	defer s.mu.Unlock()
	ceiling := s.ceiling.Load()
	if c.used.Load() <= ceiling {
		return
	}
	level, above := c.divide(ceiling / 8 * 7)
	for _, p := range above {
		evicted, inUse := c.holding(p).shrink(level)
		c.evicted.Add(int64(evicted))
		if inUse > 0 {
			c.shed.Add(int64(inUse))
			s.dropped(p.account, inUse)
		}
	}
}

// divide returns the most that each account can keep so that all fit into a total, and the partitions that have more.
func (c *Cache) divide(total int64) (level int64, above []*partition) {
	c.mu.Lock()
	defer c.mu.Unlock()
	amounts := make([]int64, 0, len(c.partitions))
	for _, p := range c.partitions {
		amounts = append(amounts, p.bytes)
	}
	level = share.Level(amounts, total)
	for _, p := range c.partitions {
		if p.bytes > level {
			above = append(above, p)
		}
	}
	return level, above
}

// holding is a snapshot of a partition.
type holding struct {
	bytes  int64
	groups []heldGroup // in the order of eviction
}

type heldGroup struct {
	*Group
	bytes  int64
	recent bool
}

func (c *Cache) holding(p *partition) holding {
	c.mu.Lock()
	defer c.mu.Unlock()
	h := holding{bytes: p.bytes}
	for _, head := range p.rings() {
		for e := head.next; e != head; e = e.next {
			h.groups = append(h.groups, heldGroup{e.group, e.counted, c.recentLocked(e)})
		}
	}
	return h
}

// shrink drops groups until the holding is within a limit. It returns how many, and how many of those were recently used or the
// newest of their tracks.
func (h holding) shrink(limit int64) (dropped, inUse int) {
	var newest []heldGroup
	for _, g := range h.groups {
		switch {
		case h.bytes <= limit:
			return dropped, inUse
		case g.track.evict(g.Group, ErrEvicted):
			h.bytes -= g.bytes
			dropped++
			if g.recent {
				inUse++
			}
		case g.snapshot().err != nil: // it has gone meanwhile
			h.bytes -= g.bytes
		default:
			newest = append(newest, g)
		}
	}
	slices.SortFunc(newest, func(a, b heldGroup) int { return cmp.Compare(b.bytes, a.bytes) })
	for _, g := range newest {
		if h.bytes > limit {
			g.track.dropGroup(g.Group, ErrEvicted)
			h.bytes -= g.bytes
			dropped++
			inUse++
		}
	}
	return dropped, inUse
}
