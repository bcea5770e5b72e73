package whatif

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// Trouble is what is out of order in a fleet.
type Trouble struct {
	Lost     []string    `json:"lost,omitempty"`     // relays
	Cut      [][2]string `json:"cut,omitempty"`      // links, by their relays in any order
	Cordoned []string    `json:"cordoned,omitempty"` // relays
}

// link is a connection that one relay dials. Both can pull over it.
type link struct {
	dialler string
	fleet.Peer
	back uint64 // the capacity away from the dialler; see [fleet.State.Inbound]
}

// joins reports whether the link is between two relays.
func (l link) joins(ends [2]string) bool {
	return ends == [2]string{l.dialler, l.ID} || ends == [2]string{l.ID, l.dialler}
}

// network is the working part of a fleet.
type network struct {
	file     *fleet.File
	cordoned []string
	relays   []string // in the order of the file
	links    []link
	cut      [][2]string         // see Trouble
	plan     *treeplan.Plan      // nil = the relays follow none
	origins  []string            // to which publishers are connected, the first choice first
	near     map[string][]string // the same for those who name a region, with near origins
}

// epoch is when simulated time begins.
var epoch = time.Unix(0, 0)

// newNetwork returns a fleet as the control API links it while it has some trouble. Relays that the file lacks are
// ignored.
func newNetwork(f *fleet.File, t Trouble) network {
	n := network{file: f, cordoned: t.Cordoned, links: linksOf(f, stateOf(f, t.Cordoned))}
	for _, r := range f.Regions {
		for _, node := range append([]fleet.Node{r.Origin}, r.Edges...) {
			n.relays = append(n.relays, node.ID)
		}
	}
	return n.without(t)
}

// linksOf returns the links that the control API tells the relays to dial.
func linksOf(f *fleet.File, state *fleet.State) (links []link) {
	for _, r := range f.Regions {
		for _, node := range append([]fleet.Node{r.Origin}, r.Edges...) {
			peers, _ := state.Mesh(node.URL)
			for _, p := range peers {
				l := link{dialler: node.ID, Peer: p}
				if f.TwoWay() && node.ID == r.Origin.ID {
					l.back = p.Capacity
				}
				if p.ID != node.ID { // two relays with one URL
					links = append(links, l)
				}
			}
		}
	}
	return links
}

// planned returns the network with the links of a plan.
func (n network) planned(plan *treeplan.Plan) network {
	state := stateOf(n.file, n.cordoned)
	state.SetPlan(plan)
	n.plan, n.links = plan, slices.DeleteFunc(linksOf(n.file, state), n.lacks)
	return n
}

// lacks reports whether a link is cut, or one of its relays is lost.
func (n network) lacks(l link) bool {
	return !n.has(l.dialler) || !n.has(l.ID) || slices.ContainsFunc(n.cut, l.joins)
}

func stateOf(f *fleet.File, cordoned []string) *fleet.State {
	state := fleet.NewState(epoch, f)
	for _, id := range cordoned {
		_ = state.Cordon(epoch, id, true) // it fails for a relay that the file lacks
	}
	return state
}

// without returns what remains when relays and links fail. Publishers ask the API for other origins only when they have
// lost all of theirs.
func (n network) without(t Trouble) network {
	lost := func(id string) bool { return slices.Contains(t.Lost, id) }
	n.relays = slices.DeleteFunc(slices.Clone(n.relays), lost)
	n.cut = slices.Concat(n.cut, t.Cut)
	n.links = slices.DeleteFunc(slices.Clone(n.links), func(l link) bool {
		return lost(l.dialler) || lost(l.ID) || slices.ContainsFunc(t.Cut, l.joins)
	})
	api := sync.OnceValue(n.stateForPublishers)
	remaining := func(had []string, region string) []string {
		if had = slices.DeleteFunc(slices.Clone(had), lost); len(had) == 0 {
			for _, o := range api().OriginsNear(region).All {
				if n.has(o.ID) {
					had = append(had, o.ID)
				}
			}
		}
		return had
	}
	if n.origins = remaining(n.origins, ""); n.file.NearOrigins {
		near := make(map[string][]string)
		for _, r := range n.file.Regions {
			near[r.ID] = remaining(n.near[r.ID], r.ID)
		}
		n.near = near
	}
	return n
}

// stateForPublishers treats lost origins as cordoned, which is the same to publishers.
func (n network) stateForPublishers() *fleet.State {
	closed := slices.Clone(n.cordoned)
	for _, r := range n.file.Regions {
		if !n.has(r.Origin.ID) {
			closed = append(closed, r.Origin.ID)
		}
	}
	return stateOf(n.file, closed)
}

// originsFor returns the origins of the publishers of a region.
func (n network) originsFor(region string) []string {
	if origins, ok := n.near[region]; ok {
		return origins
	}
	return n.origins
}

func (n network) has(relay string) bool { return slices.Contains(n.relays, relay) }

// checkTrouble returns an error for a relay or link that a file does not have.
func checkTrouble(f *fleet.File, cordoned []string, t Trouble) error {
	named := slices.Clone(t.Lost)
	for _, ends := range t.Cut {
		named = append(named, ends[:]...)
	}
	for _, id := range named {
		if f.RegionOf(id) == "" {
			return fmt.Errorf("the fleet has no relay %q", id)
		}
	}
	links := newNetwork(f, Trouble{Cordoned: cordoned}).links
	for _, ends := range t.Cut {
		plannable := f.CheapestTrees && ends[0] != ends[1] && f.IsOrigin(ends[0]) && f.IsOrigin(ends[1])
		if !plannable && !slices.ContainsFunc(links, func(l link) bool { return l.joins(ends) }) {
			return fmt.Errorf("the fleet has no link between %s and %s", ends[0], ends[1])
		}
	}
	return nil
}
