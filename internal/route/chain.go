package route

import (
	"slices"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// wireHops is the longest hop list that is stored, even if it is refused: the most that any
// protocol carries, the neighbour and a stamp.
const wireHops = 34

// chain is a hop list, shared by all routes that have it. It never changes.
type chain struct {
	hops    []uint64
	routes  int32 // routes that use it
	unknown bool  // contains hop 0
}

// publisher returns the first hop; 0 = none, published in this process.
func (c *chain) publisher() uint64 {
	if len(c.hops) == 0 {
		return 0
	}
	return c.hops[0]
}

// continues reports whether the hop list begins with all hops of another.
func (c *chain) continues(start *chain) bool {
	return len(c.hops) >= len(start.hops) && slices.Equal(c.hops[:len(start.hops)], start.hops)
}

// same reports whether two hop lists are equal. They may not be shared, as one can belong to a
// route that has ended.
func same(a, b *chain) bool {
	return a == b || a != nil && b != nil && slices.Equal(a.hops, b.hops)
}

// chains are the hop lists in use, by hash. If two collide, the later one is not shared.
type chains map[uint64]*chain

// take returns the shared list for hops, which it copies.
func (cs chains) take(hops []uint64) *chain {
	h := wire.RouteHash("", hops)
	c := cs[h]
	if c == nil || !slices.Equal(c.hops, hops) {
		taken := c != nil
		c = &chain{hops: slices.Clone(hops), unknown: slices.Contains(hops, 0)}
		if !taken {
			cs[h] = c
		}
	}
	c.routes++
	return c
}

// release undoes take.
func (cs chains) release(c *chain) {
	if c.routes--; c.routes > 0 {
		return
	}
	if h := wire.RouteHash("", c.hops); cs[h] == c {
		delete(cs, h)
	}
}

// stamp appends a received list to buf and replaces an unknown publisher.
func stamp(buf, hops []uint64, with uint64) []uint64 {
	if len(hops) == 0 {
		return append(buf, with, 0)
	}
	if hops[0] == 0 {
		buf = append(buf, with)
	}
	return append(buf, hops...)
}

// repeats reports whether a hop other than 0 occurs twice.
func repeats(hops []uint64) bool {
	for i, h := range hops {
		if h != 0 && slices.Contains(hops[:i], h) {
			return true
		}
	}
	return false
}
