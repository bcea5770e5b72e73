package route

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// crowd is a mesh in which everything happens at once: one name is published at several relays with
// different prices, and viewers come. After that nothing happens, so all further changes are caused
// by the relays themselves.
type crowd struct {
	relays     int
	links      []string       // as "0-1:10"
	publishers map[int]uint64 // their prices, by relay
	viewers    []int
	ranks      []int // order of the relays' hashes for the name
	apart      bool  // each publisher has different content
	wide       bool  // links take up to 80 ms, not 1 to 20
	bySender   bool  // each relay sends for one of tiedPrices, whatever links says
	older      bool  // with bySender: a quarter of the relays know no send prices
	plain      bool  // half of the relays have the rules of moq-relay
}

// build builds the mesh. seed determines latencies and when viewers come, within a second.
func (c crowd) build(seed uint64) *mesh {
	rng := rand.New(rand.NewPCG(seed, 5))
	m := newMesh(rng)
	for _, id := range c.ids(rng) {
		if c.plain && rng.IntN(2) == 0 {
			m.add(id, func() decider { return newPlain(id) })
		} else {
			m.add(id, func() decider { return New(Config{Self: id}) })
		}
	}
	longest := 20
	if c.wide {
		longest = 80
	}
	for _, text := range c.links {
		l := parseLink(text)
		l.delay = time.Duration(1+rng.IntN(longest)) * time.Millisecond
		m.links = append(m.links, l)
	}
	if c.bySender {
		m.priceBySender(func() Price { return PriceOf(uint64(tiedPrices[rng.IntN(len(tiedPrices))])) }, c.older)
	}
	for _, l := range m.links {
		m.connect(l)
	}
	first, span := rng.IntN(2)*3000, []int{1, 100, 1000}[rng.IntN(3)]
	for _, i := range slices.Sorted(maps.Keys(c.publishers)) {
		id := uint64(9)
		if c.apart {
			id += uint64(i)
		}
		m.after(time.Duration(rng.IntN(span))*time.Millisecond, func() { m.nodes[i].publish("cam", id, c.publishers[i]) })
	}
	for _, i := range c.viewers {
		m.after(time.Duration(first+rng.IntN(span))*time.Millisecond, func() { m.nodes[i].view("cam", 1) })
	}
	m.run(time.Duration(first+span) * time.Millisecond)
	return m
}

// ids returns relay ids whose hashes have the given order.
func (c crowd) ids(rng *rand.Rand) []uint64 {
	sorted, ids := make([]uint64, c.relays), make([]uint64, c.relays)
	for i := range sorted {
		sorted[i] = rng.Uint64()>>11 + 1
	}
	slices.SortFunc(sorted, func(a, b uint64) int {
		return cmp.Compare(wire.RouteHash("cam", []uint64{a}), wire.RouteHash("cam", []uint64{b}))
	})
	for i, rank := range c.ranks {
		ids[i] = sorted[rank]
	}
	return ids
}

// swing is a mesh in which one relay used to switch back and forth between two others.
var swing = crowd{
	relays:     7, // a to g
	links:      []string{"0-1:4", "1-2:4", "1-3:3", "1-4:1", "4-5:4", "1-6:2", "2-4:4", "4-6:4", "3-4:1"},
	publishers: map[int]uint64{6: 8, 3: 19, 4: 16, 0: 15},
	viewers:    []int{0, 1, 2, 3},
	ranks:      []int{2, 6, 1, 0, 5, 3, 4},
}

// TestSwingComesToRest: ten seconds after the last viewer has come, no route changes any more.
func TestSwingComesToRest(t *testing.T) {
	for seed := range uint64(meshCount() / 4) {
		c := swing
		c.apart, c.wide = seed%2 == 0, seed%4 < 2
		c.rests(t, seed)
	}
}

// TestCrowdComesToRest: the same for random meshes of three to eight relays.
func TestCrowdComesToRest(t *testing.T) {
	for seed := range uint64(meshCount()) {
		randomCrowd(rand.New(rand.NewPCG(seed, 7))).rests(t, seed)
	}
}

// rests builds the mesh and checks what must hold for all of them: no route changes after ten
// seconds, no data loop lasts longer than a second, and all viewers are served by a publisher.
func (c crowd) rests(t *testing.T, seed uint64) {
	t.Helper()
	m := c.build(seed)
	m.settles(t, int(seed))
	for _, f := range m.faults {
		t.Errorf("seed %d: %s", seed, f)
	}
}

func randomCrowd(rng *rand.Rand) crowd {
	c := crowd{relays: 3 + rng.IntN(6), publishers: make(map[int]uint64), apart: rng.IntN(4) == 0, wide: rng.IntN(2) == 0}
	for a := range c.relays {
		for b := range a {
			if b == a-1 || rng.IntN(3) == 0 {
				c.links = append(c.links, fmt.Sprintf("%d-%d:%d", b, a, rng.IntN(5)))
			}
		}
		if rng.IntN(2) == 0 {
			c.viewers = append(c.viewers, a)
		}
	}
	for range 2 + rng.IntN(3) {
		c.publishers[rng.IntN(c.relays)] = uint64(5 + rng.IntN(16))
	}
	c.ranks = rng.Perm(c.relays)
	return c
}
