package relay

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// keepCache tells the cache the time, and sets its capacity.
func (r *Relay) keepCache(ctx context.Context) error {
	var g governor
	g.govern(r)
	for now := range timing.Ticks(ctx, time.Second) {
		r.cache.Advance(now)
		g.govern(r)
	}
	return nil
}

// governor fits the cache to the free memory, every second: a busy relay could fill the rest
// within five.
type governor struct {
	collection uint64 // number of the last garbage collection seen
	beside     int64  // heap that was in use then, without the cache
}

// govern sets the ceiling from the memory that the rest of the relay leaves, and the capacity from that, cache.capacity
// and cache.headroom. A quarter of the ceiling is kept for the groups that arrive until the capacity can evict them.
func (g *governor) govern(r *Relay) {
	c := r.cfg.Load().Cache
	r.cache.SetMaxAge(c.Duration)
	mem, err := r.memory()
	if err != nil {
		r.cache.SetCapacity(int64(c.Capacity.Bytes)) // a percentage of an unknown size is no bound
		return
	}
	used := r.cache.Stats().Used
	room := g.room(r.heap(), int64(mem.Total), used)
	sessions, _ := r.accounts.Memory()
	r.cache.SetCeiling(max(room, minCeiling(int64(mem.Total), sessions)))
	bound := least(c.Capacity.Of(int64(mem.Total)), max(room/4*3, minCapacity))
	r.cache.SetCapacity(capacity(bound, c.Headroom.Of(int64(mem.Total)), used, int64(mem.Available)))
}

// room returns how large the cache may be beside the rest of the heap, including the garbage that
// collects between two collections.
func (g *governor) room(h proc.Heap, total, used int64) int64 {
	if h.Collection != g.collection {
		g.collection, g.beside = h.Collection, max(int64(h.Live)-used, 0)
	}
	return max(int64(h.Room(uint64(total)))-g.beside, minCapacity)
}

// minCeiling returns what live groups may take of the memory, whatever the heap suggests. After a slow collection much garbage
// counts as live, and viewers must not lose groups for that. sessions is the estimated memory of the accounts' sessions.
func minCeiling(total, sessions int64) int64 { return max(total/2-sessions, total/4) }

// minCapacity keeps a small cache useful, and different from 0, which is no bound.
const minCapacity = 1 << 20

// capacity returns the smaller of bound and what leaves headroom bytes free; 0 = no bound.
func capacity(bound, headroom, used, available int64) int64 {
	if headroom == 0 {
		return bound
	}
	return least(bound, max(used+available-headroom, minCapacity))
}

// least returns the smaller of bound, if there is one, and fit.
func least(bound, fit int64) int64 {
	if bound == 0 {
		return fit
	}
	return min(bound, fit)
}
