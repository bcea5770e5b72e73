package whatif

import (
	"fmt"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// SinglePoint is a single point of failure: a relay or a link whose loss cuts off a working edge, or leaves a region
// without one that serves.
type SinglePoint struct {
	Relay   string   `json:"relay,omitempty"`
	Link    []string `json:"link,omitempty"` // its two relays, the dialler first
	Edges   []string `json:"edges"`          // that work, but get no broadcasts then
	Regions []string `json:"regions"`        // in which no edge serves then
}

func (p SinglePoint) String() string {
	what := "relay " + p.Relay
	if p.Relay == "" {
		what = fmt.Sprintf("the link between %s and %s", p.Link[0], p.Link[1])
	}
	var effects []string
	if len(p.Edges) > 0 {
		effects = append(effects, "no broadcast reaches "+strings.Join(p.Edges, ", "))
	}
	if len(p.Regions) > 0 {
		effects = append(effects, "no edge serves in "+strings.Join(p.Regions, ", "))
	}
	return fmt.Sprintf("single point of failure: without %s, %s", what, strings.Join(effects, ", and "))
}

// SinglePoints returns those of a fleet whose publishers are connected to all origins that the control API names.
//
// Relays find a route wherever there is one, so this follows the links and runs no tables.
func SinglePoints(f *fleet.File) []SinglePoint {
	whole, all := newNetwork(f, Trouble{}), []SinglePoint{}
	try := func(p SinglePoint, t Trouble) {
		reached := whole.without(t).reached()
		p.Edges, p.Regions = []string{}, []string{}
		for _, r := range f.Regions {
			served := false
			for _, e := range r.Serving() {
				if served = served || reached[e.ID]; !reached[e.ID] && e.ID != p.Relay {
					p.Edges = append(p.Edges, e.ID)
				}
			}
			if !served && !r.Transit {
				p.Regions = append(p.Regions, r.ID)
			}
		}
		if len(p.Edges)+len(p.Regions) > 0 {
			all = append(all, p)
		}
	}
	for _, id := range whole.relays {
		try(SinglePoint{Relay: id}, Trouble{Lost: []string{id}})
	}
	// Only a link by which a relay was first reached can be the only way to it.
	tree := whole.tree()
	for _, l := range whole.links {
		if tree[l.dialler] == l.ID || tree[l.ID] == l.dialler {
			try(SinglePoint{Link: []string{l.dialler, l.ID}}, Trouble{Cut: [][2]string{{l.dialler, l.ID}}})
		}
	}
	return all
}

// tree returns for each relay that broadcasts can reach one that they can come from, or Publishers.
func (n network) tree() map[string]string {
	feeds := make(map[string][]string)
	for _, l := range n.links {
		feeds[l.ID] = append(feeds[l.ID], l.dialler)
		if !l.Upstream {
			feeds[l.dialler] = append(feeds[l.dialler], l.ID)
		}
	}
	from, queue := make(map[string]string), slices.Clone(n.origins)
	for _, id := range queue {
		from[id] = Publishers
	}
	for ; len(queue) > 0; queue = queue[1:] {
		for _, id := range feeds[queue[0]] {
			if _, known := from[id]; !known {
				from[id], queue = queue[0], append(queue, id)
			}
		}
	}
	return from
}

func (n network) reached() map[string]bool {
	all := make(map[string]bool)
	for id := range n.tree() {
		all[id] = true
	}
	return all
}
