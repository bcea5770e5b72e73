package route

import (
	"fmt"
	"testing"
	"time"
)

// forNames runs a scenario with many names, since hashes break ties.
func forNames(t *testing.T, size int, links []string, run func(m *mesh, name string) error) {
	t.Helper()
	for i := range 50 {
		m, name := relays(size, links...), fmt.Sprint("live/", i)
		m.names = []string{name}
		if err := run(m, name); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
}

// watchAt lets viewers join one after the other.
func (m *mesh) watchAt(name string, nodes ...int) {
	for _, at := range nodes {
		m.run(3 * time.Second)
		m.nodes[at].view(name, 1)
	}
	m.run(10 * time.Second)
}

// Two edges do not keep each other on a route that has become more expensive, however slightly.
func TestEdgesFollowAPriceTogether(t *testing.T) {
	links := []string{"0-1:4", "0-2:5", "1-3:10", "2-3:10", "1-4:10", "2-4:10"}
	forNames(t, 5, links, func(m *mesh, name string) error {
		m.nodes[0].publish(name, 9, 0)
		m.watchAt(name, 3, 4)
		for round := range 6 {
			price, idle := []uint64{6, 4}[round%2], 1+round%2
			m.reprice(m.links[0], 1, PriceOf(price))
			m.run(3 * time.Second)
			if m.nodes[idle].carried[name] {
				return fmt.Errorf("round %d: at the price %d, relay %d still pulls", round, price, idle)
			}
		}
		return nil
	})
}

// The discount of a relay two hops up is our own, too, and makes a direct link to it no cheaper.
func TestOwnShareUpstream(t *testing.T) {
	forNames(t, 4, []string{"0-1:100", "1-2:1", "2-3:1", "1-3:3"}, func(m *mesh, name string) error {
		m.nodes[0].publish(name, 9, 0)
		m.watchAt(name, 3)
		if c, _ := m.nodes[3].d.Serving(name); c.Cold != 102 || m.moves > 0 {
			return fmt.Errorf("served over %v after %d moves", c.Hops, m.moves)
		}
		return nil
	})
}

func TestSiblingsInARowShareOneFetch(t *testing.T) {
	forNames(t, 4, []string{"0-1:10", "0-2:10", "0-3:10", "1-2:0", "2-3:0"}, func(m *mesh, name string) error {
		m.nodes[0].publish(name, 9, 0)
		m.watchAt(name, 1, 3, 2)
		if n := m.dearPulls(name); n != 1 {
			return fmt.Errorf("%d expensive fetches", n)
		}
		return nil
	})
}

func TestStandbyKeepsItsWorkUntilACheaperPublisherComes(t *testing.T) {
	forNames(t, 3, []string{"0-1:10", "1-2:5000"}, func(m *mesh, name string) error {
		m.nodes[0].publish(name, 8, 1000)
		m.nodes[1].publish(name, 9, 1000)
		m.watchAt(name, 0, 1)
		for _, want := range []uint64{8, 7} {
			for _, n := range m.nodes {
				if c, _ := n.d.Serving(name); c.Publisher() != want {
					return fmt.Errorf("relay %d has publisher %d, want %d", n.at, c.Publisher(), want)
				}
			}
			m.nodes[2].publish(name, 7, 0)
			m.run(3 * time.Second)
		}
		return nil
	})
}
