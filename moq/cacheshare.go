package moq

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"
)

// recentFor is how long a shared cache keeps a group after it was last used, whatever other accounts write. The cache's clock
// moves once a second, so readers have at least two.
const recentFor = 3 * time.Second

// sharing is how accounts share a cache.
type sharing struct {
	ceiling int64
	account func(path string) string
	dropped func(account string, groups int)

	mu sync.Mutex // held while groups are shed; it comes before the locks of tracks
}

// Share keeps the accounts of a cache from harming each other. Call it before the cache is used.
//
// The capacity then evicts only groups that have not been used for some seconds, and ceiling, in bytes, bounds all groups. At the
// ceiling the accounts with the most lose theirs: first those of replays, then the least recently used, and last the newest of
// their tracks, beginning with the largest. account is given the path of a broadcast, or "" if no origin has it. dropped reports
// each loss. Neither may block or call back.
func (c *Cache) Share(ceiling int64, account func(path string) string, dropped func(account string, groups int)) {
	c.sharing = &sharing{ceiling: ceiling, account: account, dropped: dropped}
}

// recentLocked reports whether only the ceiling may evict an entry.
func (c *Cache) recentLocked(e *cacheEntry) bool {
	return c.sharing != nil && c.now.Sub(cmp.Or(e.touched, c.began)) < recentFor
}

// holding is what an account has in the cache.
type holding struct {
	bytes  int64
	groups []sizedGroup // in the order of eviction
}

type sizedGroup struct {
	*Group
	bytes int64
}

// shed brings the cache an eighth below its ceiling, so that one look at all groups makes room for many more.
func (c *Cache) shed() {
	s := c.sharing
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.used.Load() <= s.ceiling {
		return
	}
	holdings := c.holdings()
	share := fairShare(slices.Collect(maps.Values(holdings)), s.ceiling/8*7)
	for account, h := range holdings {
		if n := h.shrink(share); n > 0 {
			c.evicted.Add(int64(n))
			s.dropped(account, n)
		}
	}
}

func (c *Cache) holdings() map[string]*holding {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make(map[string]*holding)
	for _, head := range []*cacheEntry{&c.replays, &c.first, &c.kept} {
		for e := head.next; e != head; e = e.next {
			path, _ := e.group.track.b.path.Load().(string)
			account := c.sharing.account(path)
			if all[account] == nil {
				all[account] = new(holding)
			}
			h := all[account]
			h.bytes, h.groups = h.bytes+e.counted, append(h.groups, sizedGroup{e.group, e.counted})
		}
	}
	return all
}

// fairShare returns the most that each can keep so that all fit into total (max-min fairness).
func fairShare(all []*holding, total int64) int64 {
	slices.SortFunc(all, func(a, b *holding) int { return cmp.Compare(a.bytes, b.bytes) })
	left := total
	for i, h := range all {
		if share := left / int64(len(all)-i); h.bytes > share {
			return share
		}
		left -= h.bytes
	}
	return total
}

// shrink drops groups until the holding is within a limit, and returns how many.
func (h *holding) shrink(limit int64) (dropped int) {
	var newest []sizedGroup
	for _, g := range h.groups {
		switch {
		case h.bytes <= limit:
			return dropped
		case g.track.evict(g.Group, ErrEvicted):
			h.bytes, dropped = h.bytes-g.bytes, dropped+1
		case g.snapshot().err != nil: // it has gone meanwhile
			h.bytes -= g.bytes
		default:
			newest = append(newest, g)
		}
	}
	slices.SortFunc(newest, func(a, b sizedGroup) int { return cmp.Compare(b.bytes, a.bytes) })
	for _, g := range newest {
		if h.bytes > limit {
			g.track.dropGroup(g.Group, ErrEvicted)
			h.bytes, dropped = h.bytes-g.bytes, dropped+1
		}
	}
	return dropped
}
