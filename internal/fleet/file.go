package fleet

import (
	"iter"
	"time"

	"github.com/moqmesh/moqmesh/control/selection"
)

// File is a valid fleet file. It is immutable.
type File struct {
	Home    string   // id of the region that publishers are sent to first
	Regions []Region // at least one, in the order of the file
	// Heartbeat is the interval between an agent's heartbeats. A node is down after DownAfter without one, which is at
	// least three times as long.
	Heartbeat time.Duration
	DownAfter time.Duration
	PerRegion int       // edges of one region in a viewer's list, at least 1
	Selection Selection // which edges a viewer is offered
	Affinity  bool      // the viewers of a stream gather on few edges
	Metros    map[string]selection.Place
	Channels  []Channel // of alerts
	// APIs are the URLs of the control API's instances, to which the agents of joined relays report; nil = not stated.
	APIs []string
	// LatencyBudget is how much longer a viewer's round trip may be for a cheaper region; 0 = prices do not steer viewers.
	LatencyBudget time.Duration
	// NearOrigins: publishers are sent first to the origin of the region that their stream or token names.
	NearOrigins bool
	// CheapestTrees: prices in money choose the routes between origins. A region gets a stream at most TreeBudget later
	// than over its direct link, unless that is [treeplan.NoBudget].
	CheapestTrees bool
	TreeBudget    time.Duration
	roundTrips    map[[2]string]uint64 // in nanoseconds
	// NoSpareLinks: relays have no links but those that are in use while all is well.
	NoSpareLinks bool
	linkCosts    map[[2]string]uint64
	capacities   map[[2]string]uint64 // in bit/s
	// Currency is the ISO 4217 code of the prices in money; "" = the file gives none.
	Currency    string
	tariffs     map[string]Tariff // by region
	usualTariff Tariff            // of regions that the file does not have
	regionOf    map[string]string // by node
	// Warnings list what is valid but probably not intended, in no order.
	Warnings Problems
}

// Region is an origin and the edges that pull from it.
type Region struct {
	ID     string
	Name   string // for people; the id if the file gives none
	Origin Node
	Edges  []Node // at least one, unless OriginServes or Transit
	// OriginServes: viewers are offered the origin like an edge.
	OriginServes bool
	// Transit is set for a region that only passes broadcasts on to others. It has no edges and serves no viewers.
	Transit bool
	// Prepaid is the rate to viewers that is paid for anyway, and Capacity the most that it can send; in bit/s, 0 = not stated.
	Prepaid, Capacity uint64
}

// Serving returns the relays that viewers connect to, in the order of the file.
func (r *Region) Serving() []Node {
	if r.OriginServes {
		return append([]Node{r.Origin}, r.Edges...)
	}
	return r.Edges
}

// Node is one relay.
type Node struct {
	ID    string
	URL   string // https, ends with a slash, without user info, query and fragment
	Metro string // key of File.Metros; "" = unknown
	ASN   uint32 // autonomous system number; 0 = unknown
	Cost  uint64 // cost of pulling from it; 1 if the file does not say
	// Routes is the URL of its page of links and routes for operators' browsers; "" = none.
	Routes string
	// Joined: it is not in the file, see [File.With]. Publishers and the file's relays open no session with it, so its
	// removal cuts it off from every broadcast.
	Joined bool
	// Unreached is [Joined.Unreached].
	Unreached bool
}

// Selection is a rule for choosing the edges offered to viewers.
type Selection string

// The selections. The empty one is not valid.
const (
	Regions  Selection = "regions"  // least loaded edges of each region
	Measured Selection = "measured" // edges that delivered fastest to viewers nearby
)

// Role is what a node is in its region.
type Role string

// The roles.
const (
	Origin Role = "origin"
	Edge   Role = "edge"
)

// LinkCost returns the cost of a link between two regions, the same in both directions; 0 if the file does not say, or
// for a region and itself.
func (f *File) LinkCost(a, b string) uint64 {
	return f.linkCosts[pair(a, b)]
}

// OriginOf returns the id of a region's origin; "" = the file has no such region.
func (f *File) OriginOf(region string) string {
	for _, r := range f.Regions {
		if r.ID == region {
			return r.Origin.ID
		}
	}
	return ""
}

// IsOrigin reports whether the node with an id is the origin of its region.
func (f *File) IsOrigin(node string) bool { return node != "" && f.OriginOf(f.RegionOf(node)) == node }

// names reports whether link_costs has a pair of regions.
func (f *File) names(a, b string) bool {
	_, ok := f.linkCosts[pair(a, b)]
	return ok
}

func pair(a, b string) [2]string {
	return [2]string{min(a, b), max(a, b)}
}

// nodes yields the nodes in the file's order, each origin before its edges.
func (r *Region) nodes() iter.Seq2[Role, Node] {
	return func(yield func(Role, Node) bool) {
		if !yield(Origin, r.Origin) {
			return
		}
		for _, n := range r.Edges {
			if !yield(Edge, n) {
				return
			}
		}
	}
}
