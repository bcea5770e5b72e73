package fleet

import (
	"math"
	"slices"
)

// routeCache has the routes that the costs in a file give, between the indexes of its regions.
type routeCache struct {
	file    *File
	index   map[string]int // by id
	parents map[int][]int  // by source; each is computed when it is first needed
}

// parentsFor returns the index of the region from which each region pulls a stream, or would. That is its parent in the
// plan if it has one, or else on its cheapest route by the costs in the file.
func (s *topology) parentsFor(d Demand) []int {
	if s.routes.file != s.file {
		s.routes = routeCache{file: s.file, index: make(map[string]int), parents: make(map[int][]int)}
		for i, r := range s.regions {
			s.routes.index[r.ID] = i
		}
	}
	source := s.sourceOf(d)
	if s.routes.parents[source] == nil {
		s.routes.parents[source] = s.cheapestRoutes(source)
	}
	p := s.plan()
	if p == nil {
		return s.routes.parents[source]
	}
	parents := slices.Clone(s.routes.parents[source])
	tree, _ := p.Tree(d.Path, s.regions[source].ID)
	for child, parent := range tree {
		if int(parent) >= len(p.Regions) { // the source
			continue
		}
		to, hasChild := s.routes.index[p.Regions[child]]
		from, hasParent := s.routes.index[p.Regions[parent]]
		if hasChild && hasParent {
			parents[to] = from
		}
	}
	return parents
}

// sourceOf returns the index of the region in which a stream is published: where the plan has seen it, or else where its
// publisher is sent.
func (s *topology) sourceOf(d Demand) int {
	if p := s.plan(); p != nil {
		if source, ok := s.routes.index[p.Streams[d.Path].Source]; ok {
			return source
		}
	}
	return s.routes.index[s.file.RegionOf(s.OriginsNear(d.Region).One.ID)]
}

// cheapestRoutes returns the parent of each region on its route from a source, over the links with home and those of
// link_costs. This is Dijkstra's algorithm. Of equal routes it takes the shorter, as relays do.
func (s *topology) cheapestRoutes(source int) []int {
	type distance struct{ cost, hops uint64 }
	less := func(a, b distance) bool { return a.cost < b.cost || a.cost == b.cost && a.hops < b.hops }
	count := len(s.regions)
	parents, done := slices.Repeat([]int{noParent}, count), make([]bool, count)
	distances := slices.Repeat([]distance{{cost: math.MaxUint64}}, count)
	distances[source] = distance{}
	for range count {
		from := slices.Index(done, false)
		for at := range count {
			if !done[at] && less(distances[at], distances[from]) {
				from = at
			}
		}
		done[from] = true
		sender := s.regions[from]
		for to, receiver := range s.regions {
			linked := sender.ID == s.file.Home || receiver.ID == s.file.Home || s.file.names(sender.ID, receiver.ID)
			over := distance{distances[from].cost + sender.Origin.Cost + s.file.LinkCost(sender.ID, receiver.ID), distances[from].hops + 1}
			if linked && !done[to] && less(over, distances[to]) {
				parents[to], distances[to] = from, over
			}
		}
	}
	return parents
}
