package moq

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// sharedCache has a capacity of 100 kB and a ceiling of 1 MB. An account is the first letter of a path.
type sharedCache struct {
	*Origin
	t       *testing.T
	dropped map[string]int
}

func newSharedCache(t *testing.T) sharedCache {
	c := sharedCache{NewOrigin(1, NewCache(100_000)), t, make(map[string]int)}
	c.cache.Share(1_000_000, func(path string) string { return path[:1] }, func(account string, n int) { c.dropped[account] += n })
	c.cache.Advance(moved)
	return c
}

// publish writes groups of a size, and returns a function that counts those that are left.
func (c sharedCache) publish(path string, groups, size int) (left func() int) {
	b := NewBroadcast(c.cache, nil)
	c.Publish(path, b)
	w, err := b.Create("v", TrackInfo{MaxAge: time.Hour, Timescale: 1000})
	if err != nil {
		c.t.Fatal(err)
	}
	for n := range groups {
		g, err := w.Group(uint64(n))
		if err != nil {
			c.t.Fatal(err)
		}
		write(c.t, g, string(make([]byte, size)))
		if used := c.cache.Stats().Used; used > 1_000_000 {
			c.t.Fatalf("the cache has %d bytes", used)
		}
	}
	return func() int { return len(w.t.groups) }
}

func TestSharedCacheBoundsTheNewestGroups(t *testing.T) {
	c := newSharedCache(t)
	other, catalog := c.publish("b/cam", 4, 50_000), c.publish("a/catalog", 1, 100)
	for i := range 100 {
		c.publish(fmt.Sprint("a/", i), 1, 90_000)
	}
	if other() != 4 || catalog() != 1 || len(c.dropped) != 1 || c.dropped["a"] < 92 {
		t.Errorf("the other account has %d groups, the catalog %d; dropped %v", other(), catalog(), c.dropped)
	}
	c.cache.Advance(moved.Add(recentFor))
	if other() != 1 {
		t.Errorf("the capacity has left %d old groups, want the newest", other())
	}
	if late := c.publish("c/cam", 4, 90_000); late() != 4 || len(c.dropped) != 1 {
		t.Errorf("an account that comes later has %d groups; dropped %v", late(), c.dropped)
	}
}

func TestSharedCacheDropsReplaysFirst(t *testing.T) {
	c := newSharedCache(t)
	live, replay := c.publish("a/cam", 8, 50_000), c.publish("b/cam/.rewind/r.hang", 3, 50_000)
	c.publish("a/cam/.rewind/r.hang", 200, 50_000)
	if got := []int{live(), replay()}; !slices.Equal(got, []int{8, 3}) {
		t.Errorf("live groups and those of another account's replay: %v, want all", got)
	}
}

// Groups that nobody has used for a while are not lost to an account that keeps the cache above its capacity.
func TestSharedCacheKeepsTheHistoryOfSmallAccounts(t *testing.T) {
	c := newSharedCache(t)
	small := c.publish("b/cam", 4, 5_000)
	large := c.publish("c/cam", 8, 10_000)
	c.cache.Advance(moved.Add(recentFor))
	c.publish("a/cam", 5, 100_000)
	c.cache.Advance(moved.Add(recentFor + time.Second))
	if small() != 4 || large() != 3 || len(c.dropped) != 0 {
		t.Errorf("the small account has %d of 4 groups, and the large one %d, want 3; reported %v", small(), large(), c.dropped)
	}
}

func TestLoweredCeilingReportsOnlyGroupsInUse(t *testing.T) {
	c := newSharedCache(t)
	c.cache.SetCapacity(0)
	left := c.publish("a/cam", 8, 100_000)
	c.cache.SetCeiling(300_000)
	c.cache.Advance(moved.Add(recentFor))
	if s := c.cache.Stats(); left() != 2 || s.Evicted != 6 || s.Shed != 0 || len(c.dropped) != 0 {
		t.Errorf("%d groups are left, want 2 and no report: %+v, %v", left(), s, c.dropped)
	}
	c.cache.SetCeiling(50_000)
	c.cache.Advance(moved.Add(recentFor))
	if s := c.cache.Stats(); s.Used != 0 || s.Shed != 1 || c.dropped["a"] != 1 || len(c.cache.partitions) != 0 {
		t.Errorf("want the newest group dropped and reported, and nothing left: %+v, %v", s, c.dropped)
	}
}
