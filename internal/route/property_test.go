package route

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

var (
	seeds = flag.Int("route.seeds", 0, "random meshes for each property; 0 = as many as the tier runs")
	only  = flag.Int("route.seed", -1, "the one seed to run, its story told")
)

// meshCount returns on how many random meshes each property is checked.
func meshCount() int { return cmp.Or(*seeds, testtool.Rounds(100, 400, 3000)) }

// eachMesh builds a random mesh for each seed, causes failures, waits, and checks the result.
func eachMesh(t *testing.T, k kindOfMesh, look func(t *testing.T, seed int, m *mesh)) {
	t.Helper()
	for seed := range meshCount() {
		if *only >= 0 && seed != *only {
			continue
		}
		m := randomMesh(uint64(seed), k)
		if *only >= 0 {
			m.log = []string{}
		}
		m.suffer(30)
		look(t, seed, m)
		for _, f := range m.faults {
			t.Errorf("seed %d: %s", seed, f)
		}
		if *only >= 0 {
			for _, line := range m.log {
				t.Log(line)
			}
			t.Log(m)
		}
	}
}

// TestMeshSettles: whatever happened, no data loop lasts longer than a second, and ten seconds later nothing changes
// any more. The mesh then pays no more than shortest paths that share nothing.
func TestMeshSettles(t *testing.T) {
	eachMesh(t, kindOfMesh{}, func(t *testing.T, seed int, m *mesh) {
		m.settles(t, seed)
		if paid, unshared := m.bill(); paid > unshared {
			t.Errorf("seed %d: the mesh pays %d, unshared shortest paths cost %d", seed, paid, unshared)
		}
	})
}

// TestMeshSettlesWithAlarms: it also settles while links become suspect or down, and some stay so.
func TestMeshSettlesWithAlarms(t *testing.T) {
	eachMesh(t, kindOfMesh{alarms: true}, func(t *testing.T, seed int, m *mesh) { m.settles(t, seed) })
}

// TestMeshSettlesWithSendPrices: the same if each relay sets the price of what it sends, alone and beside relays of 0.4.0.
func TestMeshSettlesWithSendPrices(t *testing.T) {
	kinds := map[string]kindOfMesh{
		"alone":           {bySender: true},
		"older relays":    {bySender: true, older: true, alarms: true},
		"without metrics": {bySender: true, bare: true},
	}
	for name, k := range kinds {
		t.Run(name, func(t *testing.T) {
			eachMesh(t, k, func(t *testing.T, seed int, m *mesh) { m.settles(t, seed) })
		})
	}
}

// TestMeshSettlesWithoutMetrics: the same if half of the links carry only the two costs.
func TestMeshSettlesWithoutMetrics(t *testing.T) {
	eachMesh(t, kindOfMesh{bare: true}, func(t *testing.T, seed int, m *mesh) { m.settles(t, seed) })
}

// TestMixedMeshSettles: the same if half of the relays have the rules of the Rust relay, which do not prevent loops or
// limit changes. They follow discounts uphill, which keeps one mesh in thousands changing.
func TestMixedMeshSettles(t *testing.T) {
	var restless []int
	eachMesh(t, kindOfMesh{mixed: true}, func(t *testing.T, seed int, m *mesh) {
		m.run(time.Minute)
		moves := m.moves
		m.run(2 * time.Minute)
		if m.moves > moves {
			restless = append(restless, seed)
		}
		m.loopFree(t, seed)
	})
	t.Logf("seeds that do not come to rest: %v", restless)
	if len(restless) > meshCount()/1000 {
		t.Error("want at most 1 in 1,000")
	}
}

// TestProtectedMeshSettles: the same while relays with viewers pull over two routes.
func TestProtectedMeshSettles(t *testing.T) {
	var viewed, protected int
	eachMesh(t, kindOfMesh{alarms: true, protected: true}, func(t *testing.T, seed int, m *mesh) {
		m.settles(t, seed)
		for _, n := range m.nodes {
			viewed += min(n.viewers["cam"], 1)
			if _, ok := n.table().Second("cam"); ok {
				protected++
			}
		}
	})
	t.Logf("%d of %d relays with viewers have a second route", protected, viewed)
	if *only < 0 && protected < viewed*2/5 {
		t.Error("want at least 40 %")
	}
}

// TestRoutesIgnoreHistory: when all viewers leave and return in another order, almost all meshes use the same routes.
// In the others, several relays share a branch that none of them would leave alone.
func TestRoutesIgnoreHistory(t *testing.T) {
	differ := 0
	eachMesh(t, kindOfMesh{}, func(_ *testing.T, _ int, m *mesh) {
		m.run(time.Minute)
		before := m.routesInUse()
		viewed := slices.DeleteFunc(slices.Clone(m.nodes), func(n *simNode) bool { return n.viewers["cam"] == 0 })
		for _, n := range viewed {
			n.view("cam", -n.viewers["cam"])
		}
		for _, i := range m.rng.Perm(len(viewed)) {
			m.run(10 * time.Second)
			viewed[i].view("cam", 1)
		}
		m.run(time.Minute)
		if m.routesInUse() != before {
			differ++
		}
	})
	t.Logf("%d of %d meshes use other routes", differ, meshCount())
	if differ > meshCount()/100 {
		t.Error("want at most 1 %")
	}
}

func (m *mesh) routesInUse() (all string) {
	for _, n := range m.nodes {
		if c, ok := n.d.Serving("cam"); ok && n.carried["cam"] {
			all += fmt.Sprintln(n.at, c.Hops)
		}
	}
	return all
}

// bill returns the prices of all that is pulled, and the sum of the shortest paths to the relays with viewers.
func (m *mesh) bill() (paid, unshared uint64) {
	for i, price := range m.shortest() {
		n := m.nodes[i]
		if price == MaxCost || !n.carried["cam"] {
			continue
		}
		r := n.table().names["cam"].current()
		paid += r.link.price()
		if r.direct() {
			paid += r.cold
		}
		if n.viewers["cam"] > 0 {
			unshared += price
		}
	}
	return paid, unshared
}

func (m *mesh) settles(t *testing.T, seed int) {
	m.run(10 * time.Second)
	moves := m.moves
	m.run(2 * time.Hour)
	if moved := m.moves - moves; moved > 0 {
		t.Errorf("seed %d: %d moves long after the last event", seed, moved)
	}
	m.quiet(t, seed)
	m.reached(t, seed)
	m.loopFree(t, seed)
}

func (m *mesh) loopFree(t *testing.T, seed int) {
	if m.longest > time.Second {
		t.Errorf("seed %d: data went in a circle for %v", seed, m.longest)
	}
}

func (n *simNode) table() *Table { return n.d.(*Table) }

// quiet checks that nothing is sent or changed any more.
func (m *mesh) quiet(t *testing.T, seed int) {
	moves, messages := m.moves, m.messages
	m.run(time.Minute)
	if m.moves != moves || m.messages != messages {
		t.Errorf("seed %d: %d moves and %d messages in a minute in which nothing happened", seed, m.moves-moves, m.messages-messages)
	}
}

// reached checks that every node that can reach a publisher has a route, that others have none, and
// that all viewers get data from a publisher.
func (m *mesh) reached(t *testing.T, seed int) {
	reach := m.connected()
	for i, n := range m.nodes {
		if _, ok := n.d.Serving("cam"); ok != reach[i] {
			t.Errorf("seed %d: node %d: reaches a publisher = %v, has a route = %v", seed, i, reach[i], ok)
		}
		at, steps := n, 0
		for ; at.carried["cam"] && at.upstream("cam", 0) != nil && steps < len(m.nodes); steps++ {
			at = at.upstream("cam", 0)
		}
		if n.viewers["cam"] > 0 && reach[i] && (!at.carried["cam"] || at.published() == 0) {
			t.Errorf("seed %d: data of node %d comes from node %d, which has none", seed, i, at.at)
		}
	}
}

// connected returns which nodes can reach a publisher.
func (m *mesh) connected() []bool {
	reach := make([]bool, len(m.nodes))
	for i, n := range m.nodes {
		reach[i] = n.published() > 0
	}
	for range m.nodes {
		for _, l := range m.links {
			if l.up && (reach[l.a] || reach[l.b]) {
				reach[l.a], reach[l.b] = true, true
			}
		}
	}
	return reach
}

type kindOfMesh struct {
	mixed bool     // half of the nodes have other rules
	bare  bool     // half of the links carry no metrics
	cost  CostKind // of all links

	bySender bool // a link's price is at first that of the node that sends
	older    bool // a quarter of the nodes know no send prices

	alarms, protected bool // see mesh
}

func randomMesh(seed uint64, k kindOfMesh) *mesh {
	rng := rand.New(rand.NewPCG(seed, 1))
	m := newMesh(rng)
	m.alarms, m.protected = k.alarms, k.protected
	size := 3 + rng.IntN(6)
	for range size {
		id := rng.Uint64()>>11 + 1
		if k.mixed && rng.IntN(2) == 0 {
			m.add(id, func() decider { return newPlain(id) })
		} else {
			m.add(id, func() decider { return New(Config{Self: id}) })
		}
	}
	for a := range size {
		for b := range a {
			if b == a-1 || rng.IntN(2) == 0 {
				l := m.randomLink(b, a)
				l.kind, l.bare = k.cost, k.bare && rng.IntN(2) == 0
				m.links = append(m.links, l)
			}
		}
	}
	if k.bySender {
		m.priceBySender(m.randomPrice, k.older)
	}
	for _, l := range m.links {
		m.connect(l)
	}
	return m
}

// priceBySender gives each node one price for all that it sends. With older, a quarter of the nodes know no send prices.
func (m *mesh) priceBySender(price func() Price, older bool) {
	prices := make([]Price, len(m.nodes))
	for i, n := range m.nodes {
		prices[i], n.older = price(), older && m.rng.IntN(4) == 0
	}
	for _, l := range m.links {
		l.price = [2]Price{prices[l.b], prices[l.a]}
	}
}

// suffer causes random events. In the end there is a publisher.
func (m *mesh) suffer(events int) {
	m.publisher = m.rng.Uint64()>>11 + 1
	for range 1 + m.rng.IntN(4) { // one publisher at several relays, each with a high price
		m.ingress()
	}
	m.run(3 * time.Second)
	for range events {
		m.event()
		m.run(time.Duration(m.rng.IntN(3000)) * time.Millisecond)
	}
	if len(m.ingresses()) == 0 {
		m.ingress()
	}
}

func (m *mesh) ingress() {
	n := m.nodes[m.rng.IntN(len(m.nodes))]
	seed := []uint64{0, 20, 20, 50, 1000}[m.rng.IntN(5)]
	m.note("publisher at %d for %d", n.at, seed)
	n.publish("cam", m.publisher, seed)
}

// ingresses returns the nodes with a publisher.
func (m *mesh) ingresses() (at []*simNode) {
	for _, n := range m.nodes {
		if n.published() > 0 {
			at = append(at, n)
		}
	}
	return at
}

func (m *mesh) event() {
	n := m.nodes[m.rng.IntN(len(m.nodes))]
	l := m.links[m.rng.IntN(len(m.links))]
	if m.alarms && m.rng.IntN(3) == 0 {
		side := m.rng.IntN(2)
		l.health[side] = Health(m.rng.IntN(3))
		m.note("link %d-%d: %v", l.a, l.b, l.health)
		m.reprice(l, side, l.price[side])
		return
	}
	switch k := m.rng.IntN(20); {
	case k < 7:
		n.view("cam", 1)
	case k < 12:
		if n.viewers["cam"] > 0 {
			n.view("cam", -1)
		}
	case k < 16:
		m.note("link %d-%d up: %v", l.a, l.b, !l.up)
		if l.up {
			m.cut(l)
		} else {
			m.connect(l)
		}
	case k == 16:
		m.reprice(l, m.rng.IntN(2), m.randomPrice())
	case k == 17:
		m.note("restart of %d", n.at)
		m.restart(n)
	case k == 18:
		m.ingress()
	default:
		if at := m.ingresses(); len(at) > 0 {
			n := at[m.rng.IntN(len(at))]
			m.note("publisher leaves %d", n.at)
			n.unpublish(n.clients[0], "cam", m.rng.IntN(2) == 0)
		}
	}
}

func (m *mesh) randomPrice() Price {
	prices := []uint64{0, 1, 1, 1, 2, 5, 10, 50}
	return PriceOf(prices[m.rng.IntN(len(prices))])
}

func (m *mesh) randomLink(a, b int) *simLink {
	price := m.randomPrice()
	return &simLink{a: a, b: b, price: [2]Price{price, price}, delay: time.Duration(1+m.rng.IntN(80)) * time.Millisecond}
}
