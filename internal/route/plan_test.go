package route

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// Hop ids in the tests of plans.
const (
	planSource = 10
	planHub    = 20
)

// planVia returns a plan with one branch, for all names of planSource.
func planVia(parent uint64) Plan {
	return func(_ string, source uint64) (Branch, bool) {
		return Branch{Parent: parent, Detour: 100}, source == planSource
	}
}

// plannedTable returns a table that has "cam" from planSource over peer 1 at a price of 5, and through planHub over peer 2
// at a price of 50.
func plannedTable(t *testing.T) *script {
	s := &script{t: t, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), d: New(Config{Self: 100})}
	s.run("link 1 id=10 own=5")
	s.run("link 2 id=20 own=50")
	s.run("learn 1 cam hops=7,10 cost=0 used")
	s.run("learn 2 cam hops=7,10,20 cost=1 used")
	s.run("carry cam")
	return s
}

// wantPrice waits for any dwell, and checks the serving route of a name and the price of its link.
func (s *script) wantPrice(name string, peer Peer, price string) {
	s.t.Helper()
	s.wait(2 * time.Minute)
	c := s.d.Explain(name)[0]
	if got := fmt.Sprint(cost(c.Price), " ", c.PriceFrom); c.Peer != peer || got != price {
		s.t.Errorf("%s comes from %v at %s, want from %v at %s", name, c.Peer, got, peer, price)
	}
}

func TestPlanComesAndGoes(t *testing.T) {
	s := plannedTable(t)
	s.wantPrice("cam", 1, "5 own")
	s.d.SetPlan(s.now, planVia(planHub))
	s.wantPrice("cam", 2, "1 tree")
	if again := s.d.SetPlan(s.now, planVia(planHub)); len(again) > 0 {
		t.Errorf("the same plan changes %v", again)
	}
	s.d.SetPlan(s.now, planVia(planSource))
	s.wantPrice("cam", 1, "1 tree")
	s.d.SetPlan(s.now, planVia(0))
	s.wantPrice("cam", 1, "105 detour")
	s.d.SetPlan(s.now, nil)
	s.wantPrice("cam", 1, "5 own")
}

func TestPlanPricesNewRoutes(t *testing.T) {
	s := plannedTable(t)
	s.d.SetPlan(s.now, planVia(planHub))
	s.run("learn 1 late hops=7,10 cost=0 used")
	s.wantPrice("late", 1, "105 detour")
	s.run("learn 1 late hops=7,11,10 cost=3 used") // it enters at an edge of the source
	s.wantPrice("late", 1, "105 detour")
	s.run("learn 1 late hops=10 cost=0 used") // the source itself publishes it
	s.wantPrice("late", 1, "5 own")
	s.run("learn 2 other hops=7,20 cost=0 used")
	s.wantPrice("other", 2, "50 own")
}

func TestPlanLeavesFailoverAlone(t *testing.T) {
	s := plannedTable(t)
	s.d.SetPlan(s.now, planVia(planHub))
	s.wantPrice("cam", 2, "1 tree")
	if b, _ := s.d.Bill("cam"); b != (Bill{Paid: 2, Cheapest: 2}) {
		t.Errorf("on the tree the bill is %+v, want 2 of 2", b)
	}
	s.run("link 2 id=20 own=50 down")
	if c, _ := s.d.Serving("cam"); c.Peer != 1 {
		t.Errorf("with the parent down, cam comes from %v, want from 1 at once", c.Peer)
	}
	if b, _ := s.d.Bill("cam"); b != (Bill{Paid: 105, Cheapest: 2}) {
		t.Errorf("on a detour the bill is %+v, want 105 of 2", b)
	}
	s.run("link 2 id=20 own=50")
	s.wantPrice("cam", 2, "1 tree")
	s.run("lose 2")
	s.wantPrice("cam", 1, "105 detour")
	if b, _ := s.d.Bill("cam"); b.Paid != b.Cheapest {
		t.Errorf("without the parent the bill is %+v, want nothing overpaid", b)
	}
}

func TestPlanLeavesAReplacedSession(t *testing.T) {
	s := plannedTable(t)
	s.d.SetPlan(s.now, planVia(planHub))
	s.run("link 3 id=20 own=50")
	s.run("learn 3 cam hops=7,10,20 cost=1 used")
	s.run("link 3 id=20 own=max")
	s.wantPrice("cam", 2, "1 tree")
}

func TestPlanIsAppliedInBatches(t *testing.T) {
	s := plannedTable(t)
	s.d.cfg.Batch = 2
	for i := range 9 {
		s.run(fmt.Sprintf("learn 1 n%d hops=7,10 cost=0 used", i))
		s.run(fmt.Sprintf("learn 2 n%d hops=7,10,20 cost=1 used", i))
	}
	if first := s.d.SetPlan(s.now, planVia(planHub)); len(first) != 2 {
		t.Errorf("the first call changes %v, want two names", first)
	}
	for i := range 9 {
		s.wantPrice(fmt.Sprint("n", i), 2, "1 tree")
	}
}

// Whatever the links cost and whoever watches, relays follow each new tree, although they hear of it at different times.
func TestMeshFollowsPlans(t *testing.T) {
	for seed := range uint64(60) {
		m := newMesh(rand.New(rand.NewPCG(seed, 0)))
		for i := range 3 + m.rng.IntN(6) {
			id := planSource + uint64(i)
			m.add(id, func() decider { return New(Config{Self: id}) })
			for k := range i {
				price := PriceOf(uint64(m.rng.IntN(20)))
				l := &simLink{a: i, b: k, price: [2]Price{price, price}, delay: time.Duration(1+m.rng.IntN(80)) * time.Millisecond}
				m.links = append(m.links, l)
				m.connect(l)
			}
		}
		m.nodes[0].publish("cam", 7, 0)
		for _, n := range m.nodes {
			n.view("cam", m.rng.IntN(2))
		}
		for range 3 {
			parents := planRandomTree(m)
			m.run(3 * time.Minute)
			for n, parent := range parents {
				if c, _ := n.d.Serving("cam"); len(c.Hops) == 0 || c.Hops[len(c.Hops)-1] != parent {
					t.Fatalf("seed %d: relay %d pulls over %v, want from %d\n%v", seed, n.id, c.Hops, parent, m)
				}
			}
		}
		if len(m.faults) > 0 || m.longest > time.Second {
			t.Errorf("seed %d: %v; the longest loop took %v", seed, m.faults, m.longest)
		}
	}
}

// planRandomTree hands a tree from the first relay to all others within five seconds, and returns their parents.
func planRandomTree(m *mesh) map[*simNode]uint64 {
	parents := make(map[*simNode]uint64)
	placed := []*simNode{m.nodes[0]}
	for _, i := range m.rng.Perm(len(m.nodes) - 1) {
		n, parent := m.nodes[i+1], placed[m.rng.IntN(len(placed))].id
		parents[n], placed = parent, append(placed, n)
		m.after(time.Duration(m.rng.IntN(5000))*time.Millisecond, func() { n.took(n.d.(*Table).SetPlan(m.now, planVia(parent))) })
	}
	return parents
}
