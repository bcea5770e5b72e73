package bench

import (
	"slices"
	"strings"
)

// site is a relay's place in the mesh of a failover.
type site struct {
	name  string
	dials []dialled
}

// dialled is a relay that another one dials, and the price of that link.
type dialled struct {
	name  string
	price int
}

// topology is the mesh of a failover.
type topology struct {
	sites   []site     // upstream first
	origins []string   // the relays that the publisher sends to
	viewers [][]string // the relays that each viewer knows
	// routes names the links that show whether the stream comes through a and through b.
	routes map[string]string
}

func (f fault) topology() topology {
	if f.siblings {
		return siblings
	}
	return diamond(f.twinned("origin"), f.twinned("edge"))
}

func (f fault) twinned(name string) []string {
	if slices.Contains(f.twins, name) {
		return []string{name, name + "2"}
	}
	return []string{name}
}

// isBelow reports whether a relay is ours in a mixed mesh. The side relay is of the same make as the edge.
func (f fault) isBelow(relay string) bool {
	if relay == "side" {
		relay = "edge"
	}
	return slices.Contains(strings.Fields(f.below), relay)
}

// siblings is the mesh of configs/region.toml: two relays with viewers, and a free link between them.
var siblings = topology{
	sites: []site{
		{"origin", nil},
		{"a", []dialled{{"origin", dearer}}},
		{"b", []dialled{{"origin", dearer}, {"a", 0}}},
	},
	origins: []string{"origin"},
	viewers: [][]string{{"a"}, {"b"}},
	routes:  map[string]string{"a": "a-origin", "b": "b-origin"},
}

// diamond has the middles a and b between the origins and the relays with viewers. Nobody watches at b, since a spare
// route that already carries the stream would make failover easier.
func diamond(origins, edges []string) topology {
	t := topology{
		origins: origins,
		viewers: [][]string{edges, {"side"}},
		routes:  map[string]string{"a": "edge-a", "b": "edge-b"},
	}
	var upstream []dialled
	for _, layer := range [][]string{origins, {"a", "b"}, slices.Concat(t.viewers...)} {
		var next []dialled
		for i, name := range layer {
			t.sites = append(t.sites, site{name, upstream})
			next = append(next, dialled{name, max(1, i*dearer)})
		}
		upstream = next
	}
	return t
}
