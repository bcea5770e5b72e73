package route

import (
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestSiteKeepsOneDearLink: relays of one site that start to pull a name over expensive links at
// the same moment learn that from each other a moment later. One continues, the others pull from
// it, whatever the name, and whichever relays are between them and the publisher.
func TestSiteKeepsOneDearLink(t *testing.T) {
	testtool.Slow(t)
	sites := map[string][]string{
		"two edges, one hub":     {"0-1:10", "0-2:10", "1-2:1"},
		"free link between them": {"0-1:10", "0-2:10", "1-2:0"},
		"hubs in a row":          {"0-3:1", "3-4:1", "4-1:10", "4-2:10", "1-2:1"},
		"a hub for each":         {"0-3:1", "0-4:1", "3-1:10", "4-2:10", "1-2:1"},
		"two hubs for both":      {"0-3:1", "0-4:1", "3-1:10", "4-2:10", "3-2:10", "4-1:10", "1-2:1"},
	}
	for title, links := range sites {
		t.Run(title, func(t *testing.T) {
			for i := range 300 {
				name := fmt.Sprintf("live/%d", i)
				m := relays(5, links...)
				m.names = []string{name}
				m.nodes[0].publish(name, 9, 0)
				m.run(5 * time.Second)
				m.nodes[1].view(name, 1)
				m.nodes[2].view(name, 1)
				m.run(10 * time.Second)
				if n := m.dearPulls(name); n != 1 {
					t.Errorf("%s is pulled over %d dear links", name, n)
				}
				m.run(time.Minute)
				if n := m.dearPulls(name); n != 1 {
					t.Errorf("%s is pulled over %d dear links, a minute later", name, n)
				}
			}
		})
	}
}

// dearPulls returns how many pulls of a name use links with a price of 10 or more.
func (m *mesh) dearPulls(name string) (n int) {
	for _, node := range m.nodes {
		for _, p := range node.pulls[name] {
			if end := node.ends[p]; end != nil && end.link.price[0].Cost >= 10 {
				n++
			}
		}
	}
	return n
}
