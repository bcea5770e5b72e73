package fleet

import (
	"slices"
	"time"
)

// serving returns the nodes that viewers connect to. An origin among them counts as an edge in the region's state.
func (r *region) serving() []*node {
	if r.OriginServes {
		return r.nodes
	}
	return r.nodes[1:]
}

// IsTransit reports whether the fleet has a transit region with an id.
func (f *File) IsTransit(region string) bool {
	return slices.ContainsFunc(f.Regions, func(r Region) bool { return r.ID == region && r.Transit })
}

// OriginServes reports whether viewers connect to the region's origin, which is then counted in Edges.
func (r RegionFull) OriginServes() bool { return r.Edges == len(r.Nodes) }

// judge returns the region's state for alerts, and the reason. Cordoned nodes are ignored, because the operator knows
// about them. If all edges are cordoned there is nothing to report. A transit region is never down: it has no viewers,
// and the alert about its relay says the rest.
func (r *region) judge() (is NodeStatus, reason string) {
	origin := r.nodes[0]
	switch {
	case r.Transit:
		return Up, ""
	case origin.cordoned, !r.stranded():
	case origin.lost:
		return Down, "origin down"
	case origin.cutFromHome() && origin.explained:
		return Unknown, ""
	case origin.cutFromHome():
		return Down, "origin: " + string(origin.why)
	}
	if r.closed() {
		return Unknown, ""
	}
	is = Up
	for _, n := range r.serving() {
		switch {
		case n.cordoned:
		case n.known() == Up:
			return Up, ""
		case n.known() == Unknown:
			is = Unknown
		case is != Unknown:
			is, reason = Down, "no edge takes viewers"
		}
	}
	return is, reason
}

// turned returns the last change of any of its nodes.
func (r *region) turned() (last time.Time) {
	for _, n := range r.nodes {
		last = later(last, n.turned)
	}
	return last
}

// closed reports whether all edges are cordoned.
func (r *region) closed() bool {
	return !slices.ContainsFunc(r.serving(), func(n *node) bool { return !n.cordoned })
}

// condition returns the health with its reason: see RegionStatus.
func (r *region) condition() NodeStatus {
	if r.Transit {
		return r.nodes[0].status
	}
	edges := r.serving()
	is := func(status NodeStatus) func(*node) bool { return func(n *node) bool { return n.status == status } }
	switch h, _ := r.health(); {
	case !slices.ContainsFunc(r.nodes, func(n *node) bool { return n.status != Unknown }):
		return Unknown
	case h != Failed, r.stranded():
		return NodeStatus(h)
	case r.closed():
		return Cordoned
	case slices.ContainsFunc(edges, is(Down)):
		return Down
	}
	return Saturated
}

// health returns the displayed health and the number of edges that are up. Edges without a heartbeat so far may serve;
// cordoned and saturated ones do not.
func (r *region) health() (h Health, up int) {
	hope := r.Transit && r.nodes[0].status != Down
	for _, n := range r.serving() {
		switch n.status {
		case Up:
			up++
		case Unknown:
			hope = true
		}
	}
	switch origin := r.nodes[0]; {
	case origin.status == Up && up == len(r.serving()):
		return Well, up
	case r.stranded() || up == 0 && !hope:
		return Failed, up
	}
	return Degraded, up
}

// servingRegions returns the regions that serve viewers, of which a fleet has at least one.
func (s *topology) servingRegions() []*region {
	isTransit := func(r *region) bool { return r.Transit }
	if !slices.ContainsFunc(s.regions, isTransit) {
		return s.regions
	}
	return slices.DeleteFunc(slices.Clone(s.regions), isTransit)
}

// health returns the health of the fleet: that of its regions if they all have the same. A transit region cannot make up
// for the failure of all others.
func (s *topology) health() Health {
	all, _ := s.servingRegions()[0].health()
	for _, r := range s.regions {
		if h, _ := r.health(); h != all && (!r.Transit || all != Failed) {
			return Degraded
		}
	}
	return all
}

// condition returns the health with its reason. If the regions have different reasons for taking no viewers, a failure
// comes before saturation, and that before a cordon.
func (s *topology) condition() NodeStatus {
	if s.source().lost { // nobody can publish
		return Down
	}
	is := make(map[NodeStatus]bool)
	for _, r := range s.servingRegions() {
		is[r.condition()] = true
	}
	for _, all := range []NodeStatus{Up, Unknown} {
		transitDiffers := func(r *region) bool { return r.Transit && r.condition() != all }
		if is[all] && len(is) == 1 && !slices.ContainsFunc(s.regions, transitDiffers) {
			return all
		}
	}
	if is[Up] || is[Partly] || is[Unknown] {
		return Partly
	}
	for _, worst := range []NodeStatus{Down, Saturated} {
		if is[worst] {
			return worst
		}
	}
	return Cordoned
}
