package route

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// tiedPrices are so few that most meshes have routes of equal cost.
var tiedPrices = []int{0, 1, 3}

// A grid of 3 by 3 relays has six equal routes from one corner to the opposite one.
func TestGridComesToRest(t *testing.T) {
	const side = 3
	grid := crowd{relays: side * side, publishers: map[int]uint64{0: 0}, viewers: []int{side*side - 1}}
	for i := range grid.relays {
		if i%side > 0 {
			grid.links = append(grid.links, fmt.Sprintf("%d-%d:1", i-1, i))
		}
		if i >= side {
			grid.links = append(grid.links, fmt.Sprintf("%d-%d:1", i-side, i))
		}
	}
	for seed := range uint64(testtool.Rounds(100, 1000, 10_000)) {
		grid.ranks = rand.New(rand.NewPCG(seed, 11)).Perm(grid.relays)
		grid.restsAtAllPrices(t, seed)
		mixed := grid
		mixed.plain = true
		m := mixed.build(seed)
		m.run(10 * time.Minute) // moq-relay follows every discount, which flap damping may have to end
		m.settles(t, int(seed))
	}
}

// restsAtAllPrices checks the mesh with its own prices, and with prices by sender. For odd seeds, those meet relays of 0.4.0.
func (c crowd) restsAtAllPrices(t *testing.T, seed uint64) {
	t.Helper()
	c.rests(t, seed)
	c.bySender, c.older = true, seed%2 == 1
	c.rests(t, seed)
}

// The long form checks each mesh of four relays with each set of viewers and each order of the relays' hashes.
func TestAllSmallMeshesComeToRest(t *testing.T) {
	const meshes, audiences, orders = 4 * 4 * 4 * 4 * 4 * 4, 2 * 2 * 2, 4 * 3 * 2
	for n := 0; n < meshes*audiences*orders && !t.Failed(); n += testtool.Rounds(997, 97, 1) {
		smallMesh(n).restsAtAllPrices(t, uint64(n))
	}
}

// smallMesh returns the nth mesh of four relays. The publisher is at the first.
func smallMesh(n int) crowd {
	choose := func(options int) int {
		choice := n % options
		n /= options
		return choice
	}
	c := crowd{relays: 4, publishers: map[int]uint64{0: 0}, ranks: []int{0, 1, 2, 3}}
	for a := 1; a < c.relays; a++ {
		for b := range a {
			if i := choose(len(tiedPrices) + 1); i < len(tiedPrices) {
				c.links = append(c.links, fmt.Sprintf("%d-%d:%d", b, a, tiedPrices[i]))
			}
		}
		if choose(2) == 1 {
			c.viewers = append(c.viewers, a)
		}
		other := choose(a + 1)
		c.ranks[a], c.ranks[other] = c.ranks[other], c.ranks[a]
	}
	return c
}

// The meshes have five to ten relays. In every other one, all links cost the same.
func TestMeshesWithTiesComeToRest(t *testing.T) {
	for seed := range uint64(testtool.Rounds(100, 1000, 10_000)) {
		rng := rand.New(rand.NewPCG(seed, 13))
		c := crowd{relays: 5 + rng.IntN(6), publishers: map[int]uint64{0: 0}, wide: rng.IntN(2) == 0}
		prices := [][]int{tiedPrices, {1}}[seed%2]
		for a := 1; a < c.relays; a++ {
			parent := max(0, a-1-rng.IntN(3))
			for b := range a {
				if b == parent || rng.IntN(1+a-b) == 0 {
					c.links = append(c.links, fmt.Sprintf("%d-%d:%d", b, a, prices[rng.IntN(len(prices))]))
				}
			}
			if a == c.relays-1 || rng.IntN(4) == 0 {
				c.viewers = append(c.viewers, a)
			}
		}
		c.ranks = rng.Perm(c.relays)
		c.restsAtAllPrices(t, seed)
	}
}

// Of equal routes, every relay takes the one whose name and hop list have the lowest hash, whichever rules its neighbours have.
// Among our relays, one viewer does not change that. The meshes are layers of two or three relays, each linked to all of the layer before.
func TestTiesFollowTheHashOfTheHops(t *testing.T) {
	for seed := range uint64(testtool.Rounds(100, 1000, 10_000)) {
		rng := rand.New(rand.NewPCG(seed, 17))
		m, mixed, watched := newMesh(rng), seed%3 == 1, seed%3 == 2
		var before []int
		for depth := range 5 {
			var layer []int
			for range min(1+2*depth, 2+rng.IntN(2)) {
				id := rng.Uint64()>>11 + 1
				fresh := func() decider { return New(Config{Self: id}) }
				if mixed && rng.IntN(2) == 0 {
					fresh = func() decider { return newPlain(id) }
				}
				n := m.add(id, fresh)
				layer = append(layer, n.at)
				for _, up := range before {
					l := parseLink(fmt.Sprintf("%d-%d:1", up, n.at))
					l.delay = time.Duration(1+rng.IntN(20)) * time.Millisecond
					m.links = append(m.links, l)
					m.connect(l)
				}
			}
			before = layer
		}
		m.nodes[0].publish("cam", 9, 0)
		m.run(5 * time.Second)
		if watched {
			m.nodes[len(m.nodes)-1].view("cam", 1)
		}
		m.run(time.Minute)
		for _, n := range m.nodes[1:] {
			if watched && !n.carried["cam"] { // an idle relay follows the discount
				continue
			}
			if got, _ := n.d.Serving("cam"); !slices.Equal(got.Hops, m.lowestHash(n.at)) {
				t.Fatalf("seed %d: relay %d takes %v, want %v", seed, n.at, got.Hops, m.lowestHash(n.at))
			}
		}
	}
}

// lowestHash returns the hop list that a relay of a layered mesh has if each takes the lowest hash.
func (m *mesh) lowestHash(at int) []uint64 {
	if at == 0 {
		return []uint64{9}
	}
	var offers [][]uint64
	for _, l := range m.links {
		if l.b == at {
			offers = append(offers, append(m.lowestHash(l.a), m.nodes[l.a].id))
		}
	}
	return slices.MinFunc(offers, func(a, b []uint64) int { return cmp.Compare(wire.RouteHash("cam", a), wire.RouteHash("cam", b)) })
}
