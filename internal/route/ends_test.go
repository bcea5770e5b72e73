package route

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// sparse returns a mesh of relays with few links each, with latencies from 1 to 103 ms.
func sparse(seed uint64, size int, public bool) *mesh {
	rng := rand.New(rand.NewPCG(seed, 3))
	m := newMesh(rng)
	m.public = public
	for range size {
		id := rng.Uint64()>>11 + 1
		m.add(id, func() decider { return New(Config{Self: id}) })
	}
	link := func(a, b int) {
		if a == b || slices.ContainsFunc(m.links, func(l *simLink) bool { return l.a == a && l.b == b || l.a == b && l.b == a }) {
			return
		}
		l := &simLink{a: a, b: b, price: [2]Price{PriceOf(1), PriceOf(1)}, delay: time.Duration(1+rng.IntN(103)) * time.Millisecond}
		m.links = append(m.links, l)
		m.connect(l)
	}
	for a := 1; a < size; a++ {
		link(a, max(0, a-1-rng.IntN(4)))
	}
	for range size / 2 {
		link(rng.IntN(size), rng.IntN(size))
	}
	return m
}

// TestEndIsHeardOnce: while a broadcast ends, relays fall back to each other's routes, which are
// about to end as well. Their clients only receive the end, whether relays know those who dialled
// them as peers or treat them as clients.
func TestEndIsHeardOnce(t *testing.T) {
	for name, public := range map[string]bool{"peers": false, "public": true} {
		t.Run(name, func(t *testing.T) {
			var slowest time.Duration
			for seed := range uint64(meshCount() / 40) {
				m := sparse(seed, 34, public)
				stop := m.nodes[m.rng.IntN(34)].publish("cam", 9, 0)
				m.run(20 * time.Second)
				slowest = max(slowest, m.ends(t, seed, stop))
			}
			t.Logf("gone everywhere after %v at most", slowest)
		})
	}
}

// ends stops the publisher, and returns when the last client has received the end.
func (m *mesh) ends(t *testing.T, seed uint64, stop func()) (took time.Duration) {
	t.Helper()
	announced := make([]Choice, len(m.nodes))
	for i, n := range m.nodes {
		announced[i], _ = n.d.Offer("cam", Reader{})
	}
	gone := make([]bool, len(m.nodes))
	begun := m.now
	stop()
	for m.now.Sub(begun) < 5*time.Second {
		m.run(10 * time.Millisecond)
		for i, n := range m.nodes {
			c, ok := n.d.Offer("cam", Reader{})
			switch {
			case !ok && !gone[i]:
				gone[i], took = true, m.now.Sub(begun)
			case ok && (gone[i] || !slices.Equal(c.Hops, announced[i].Hops)):
				t.Errorf("seed %d: a client of node %d is told of %v after %v, gone before: %v", seed, i, c.Hops, m.now.Sub(begun), gone[i])
				gone[i], announced[i] = false, c
			}
		}
	}
	if slices.Contains(gone, false) {
		t.Errorf("seed %d: not gone everywhere", seed)
	}
	return took
}

// Relays that are short of CPU time read their messages late, so leftover routes outlast every hold-down.
func TestLateEndIsCheap(t *testing.T) {
	testtool.Slow(t)
	relays := testtool.Rounds(10, 20, 50)
	for seed := range uint64(8) {
		rng := rand.New(rand.NewPCG(seed, 17))
		c := crowd{relays: relays, links: full(relays), ranks: rng.Perm(relays)}
		m := c.build(seed)
		stop := m.nodes[0].publish("cam", 9, 0)
		m.run(10 * time.Second)
		for _, i := range rng.Perm(relays)[:int(seed%2)*relays/2] {
			m.nodes[i].view("cam", 1)
		}
		m.run(time.Minute)
		longest := []time.Duration{5 * time.Second, time.Minute}[seed/2%2]
		for _, l := range m.links {
			l.delay = time.Duration(rng.Int64N(int64(longest)))
		}
		announcements := (relays - 1) * (relays - 1) // the fewest that spread a name
		m.messages = 0
		stop()
		for len(m.queue) > 0 && m.messages <= 2*announcements {
			m.run(10 * time.Millisecond)
		}
		t.Logf("seed %d: %d messages for the end, %d for the start", seed, m.messages, announcements)
		if slices.ContainsFunc(m.nodes, func(n *simNode) bool { return len(n.table().Explain("cam")) > 0 }) {
			t.Errorf("seed %d: relays still have routes", seed)
		}
	}
}

// Each relay notices at another time that the publisher's relay has died, and until then offers its route to the others.
func TestLateLossIsCheap(t *testing.T) {
	relays := testtool.Rounds(10, 20, 50)
	var ratios []float64
	for seed := range uint64(6) {
		rng := rand.New(rand.NewPCG(seed, 18))
		m := crowd{relays: relays, links: full(relays), ranks: rng.Perm(relays)}.build(seed)
		longest := []time.Duration{100 * time.Millisecond, 5 * time.Second, time.Minute}[seed/2%3]
		for _, l := range m.links {
			l.delay = time.Duration(rng.Int64N(int64(longest)))
		}
		m.messages = 0
		m.nodes[0].publish("cam", 9, 0)
		m.run(10 * time.Minute)
		for _, i := range rng.Perm(relays)[:int(seed%2)*relays/2] {
			m.nodes[i].view("cam", 1)
		}
		m.run(10 * time.Minute)
		start := m.messages
		for _, l := range m.links {
			if l.a == 0 || l.b == 0 {
				m.after(time.Duration(rng.Int64N(int64(3*time.Second+longest))), func() { m.cut(l) })
			}
		}
		m.messages = 0
		for len(m.queue) > 0 && m.messages <= 3*start {
			m.run(10 * time.Millisecond)
		}
		t.Logf("seed %d: %d messages for the loss, %d for the start", seed, m.messages, start)
		ratios = append(ratios, float64(m.messages)/float64(start))
		if slices.ContainsFunc(m.nodes[1:], func(n *simNode) bool { return len(n.table().Explain("cam")) > 0 }) {
			t.Errorf("seed %d: relays still have routes", seed)
		}
	}
	slices.Sort(ratios)
	if ratios[len(ratios)/2] > 2 {
		t.Errorf("the loss takes %.1f times the messages of the start, want a median of at most 2", ratios)
	}
}
