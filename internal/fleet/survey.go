package fleet

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// Survey is what the planner of trees needs to know about a fleet. It shares nothing that changes with a [State].
type Survey struct {
	File    *File
	Regions []treeplan.Region // those that can be in a plan: see [Survey.Excludes]
	LeftOut map[string]string // why the others cannot, by region
	// RoundTrips has the latest measurements between origins, and Down the links without a session; both by [Pair] of regions.
	RoundTrips map[[2]string]time.Duration
	Down       map[[2]string]bool
	Lost       map[string]bool // origins
	// Bypassed has the relays that do not pull through the origin of their region, because that is lost or cordoned.
	Bypassed map[string]bool
	// Entries are the origins in the order in which publishers prefer them.
	Entries []string
}

// Pair returns the key of two regions in either order.
func Pair(a, b string) [2]string { return pair(a, b) }

// Survey returns the present state of the origins. It also records the round trips of their links.
func (s *State) Survey(now time.Time) Survey {
	v := Survey{
		File: s.file, LeftOut: make(map[string]string), Lost: make(map[string]bool), Bypassed: make(map[string]bool),
		RoundTrips: make(map[[2]string]time.Duration), Down: make(map[[2]string]bool),
	}
	reachable := s.surveyLinks(now, v.Down)
	source := s.source()
	for _, n := range s.origins {
		v.Entries, v.Lost[n.ID] = append(v.Entries, n.ID), n.lost && !reachable[n]
		for _, other := range n.region.nodes {
			if n.lost || other.role == Edge && s.upstream(other) != n {
				v.Bypassed[other.ID] = true
			}
		}
		if why := cmp.Or(v.Excludes(n.region.ID), s.unplannable(n, reachable[n])); why != "" {
			v.LeftOut[n.region.ID] = why
			continue
		}
		v.Regions = append(v.Regions, treeplan.Region{
			ID: n.region.ID, Joined: n.Joined, Leaf: n.cordoned || n.condition == Down,
			Source: n == s.home || n == source || s.file.NearOrigins && !n.Joined,
		})
	}
	for ends, m := range s.roundTrips {
		v.RoundTrips[pair(s.file.RegionOf(ends[0]), s.file.RegionOf(ends[1]))] = m.value
	}
	return v
}

// surveyLinks reads what origins report about the links that they dial. It returns the origins that others are linked with.
func (s *topology) surveyLinks(now time.Time, down map[[2]string]bool) (reachable map[*node]bool) {
	reachable = make(map[*node]bool)
	for _, n := range s.origins {
		for _, p := range slices.Concat(s.peers(n), s.others(n)) {
			to := s.nodes[p.ID]
			switch l, reported := n.reports(p.URL, false); {
			case !reported:
			case l.Up:
				reachable[to] = true
				s.noteRoundTrip(now, n, to, l.RTTms)
			case !to.lost:
				down[pair(n.region.ID, to.region.ID)] = true
			}
		}
	}
	return reachable
}

// Excludes returns why a region cannot be added to those of the survey; "" = it can. A plan needs the prices of both directions
// between all its regions.
func (v Survey) Excludes(region string) string {
	if len(v.Regions) == treeplan.MaxRegions {
		return fmt.Sprintf("a plan has at most %d regions", treeplan.MaxRegions)
	}
	for _, other := range v.Regions {
		for _, way := range [][2]string{{region, other.ID}, {other.ID, region}} {
			if v.File.RegionPrice(way[0], way[1]) == nil {
				return fmt.Sprintf("there is no price from %s to %s", way[0], way[1])
			}
		}
	}
	return ""
}

// unplannable returns why the state of an origin keeps it out of a plan; "" = it does not.
//
// An origin of which nothing is known yet stays as it is, so that a restart of the API moves nothing. So does one whose agent
// is silent while others are linked with it, since streams may still enter there.
func (s *topology) unplannable(n *node, reachable bool) string {
	switch kept := s.plan().Has(n.region.ID); {
	case kept && (n.condition == Unknown || n.lost && reachable):
		return ""
	case n.lost:
		return "its origin is down"
	case n.condition == Unknown:
		return "its origin has not reported yet"
	case !n.beat.RelayTrees:
		return "its origin or agent is of 0.4.0 or earlier, or has no cluster.connect_api"
	}
	return ""
}

// Network returns the input of the planner.
func (v Survey) Network() treeplan.Network {
	f := v.File
	n := treeplan.NewNetwork(v.Regions, f.Home, f.TreeBudget)
	for from, sender := range v.Regions {
		for to, receiver := range v.Regions {
			if from == to {
				continue
			}
			ends := pair(sender.ID, receiver.ID)
			l := treeplan.Link{
				Price: *f.RegionPrice(sender.ID, receiver.ID), Mbps: float64(f.capacities[ends]) / 1e6,
				RoundTrip: v.RoundTrips[ends], Down: v.Down[ends],
			}
			if stated := f.RoundTrip(sender.ID, receiver.ID); stated > 0 {
				l.RoundTrip, l.Stated = stated, true
			}
			n.Links[from][to] = l
		}
	}
	return n
}

// Audience returns the regions whose origins have to pull a stream that is watched at some relays.
func (v Survey) Audience(relays []string) (regions []string) {
	for _, id := range relays {
		if region := v.File.RegionOf(id); region != "" && !v.Bypassed[id] {
			regions = append(regions, region)
		}
	}
	slices.Sort(regions)
	return slices.Compact(regions)
}

// Outside returns the regions of those relays to which no tree brings a stream, in order.
func (v Survey) Outside(relays []string) (regions []string) {
	for _, id := range relays {
		if region := v.File.RegionOf(id); v.Bypassed[id] || v.LeftOut[region] != "" {
			regions = append(regions, region)
		}
	}
	slices.Sort(regions)
	return slices.Compact(regions)
}
