package treeplan

import "slices"

// search improves the tree of one audience. It has a single kind of step: a region gets another parent, or joins the tree
// as a waypoint, and adopts the regions to which it sends more cheaply than their parents do. Waypoints that have lost
// all children drop out.
type search struct {
	*graph
	audience []int
	work     int // links looked at so far
	pinned   int // a region that keeps its parent, so that a descent does not undo a forced step; none = no region does

	tree    Tree
	cost    float64
	members []int   // the regions that the audience needs, each after its parent
	arrival []reach // of the regions in tree
	latest  []reach // by region: the most that keeps it and all below it within their limits
	trial   Tree    // the result of the last try
}

func newSearch(g *graph, audience []int, start Tree) *search {
	size := len(start)
	s := &search{graph: g, audience: audience, pinned: none, arrival: make([]reach, size), latest: make([]reach, size), trial: make(Tree, size)}
	s.take(start)
	return s
}

// take continues with the part of a tree that the audience needs.
func (s *search) take(t Tree) {
	s.tree = t.pruned(s.audience)
	s.cost, s.members = s.graph.cost(s.tree, s.audience), s.tree.descend(s.members[:0], s.source)
	copy(s.latest, s.limits)
	for _, at := range s.members[1:] {
		s.arrival[at] = s.over(s.arrival[s.tree[at]], int(s.tree[at]), at)
	}
	for _, at := range slices.Backward(s.members[1:]) {
		parent := &s.latest[s.tree[at]]
		parent.delay = min(parent.delay, s.latest[at].delay-s.delays[s.tree[at]][at])
		parent.depth = min(parent.depth, s.latest[at].depth-1)
	}
	s.work += 2 * len(t)
}

// fits reports whether a region, with all below it, may move under a parent and would be in time there.
func (s *search) fits(parent, at int) bool {
	free := at != s.pinned || parent == int(s.tree[at])
	return free && s.prices[parent][at] < unusable && s.over(s.arrival[parent], parent, at).within(s.latest[at])
}

// try writes to trial the tree in which hub pulls from parent, and returns its cost. With greedy, hub adopts all regions
// that it can, whatever the price.
func (s *search) try(parent, hub int, greedy bool) float64 {
	if !s.fits(parent, hub) {
		return unusable
	}
	var above [none]bool
	for at := parent; at != none; at = int(s.tree[at]) {
		above[at] = true
	}
	if above[hub] {
		return unusable
	}
	copy(s.trial, s.tree)
	s.trial[hub] = byte(parent)
	arrival, moved := s.over(s.arrival[parent], parent, hub), s.tree[hub] != none && int(s.tree[hub]) != parent
	for _, at := range s.members[1:] {
		price := s.prices[hub][at]
		wanted := price < s.prices[s.tree[at]][at] || greedy && price < unusable
		if wanted && !above[at] && at != s.pinned && s.over(arrival, hub, at).within(s.latest[at]) {
			s.trial[at], moved = byte(hub), true
		}
	}
	s.work += len(s.members)
	if !moved {
		return unusable
	}
	s.work += len(s.members)
	return s.graph.cost(s.trial, s.audience)
}

// cheapestParent returns the member that sends to a region for the lowest price, and of those the one that is earliest.
func (s *search) cheapestParent(at int) int {
	best := s.source
	for _, parent := range s.members[1:] {
		price, least := s.prices[parent][at], s.prices[best][at]
		if price > least {
			continue
		}
		earlier := s.over(s.arrival[parent], parent, at).delay < s.over(s.arrival[best], best, at).delay
		if (price < least || earlier) && s.fits(parent, at) && !s.isBelow(parent, at) {
			best = parent
		}
	}
	s.work += len(s.members)
	return best
}

func (s *search) isBelow(at, ancestor int) bool {
	for at != none && at != ancestor {
		at = int(s.tree[at])
	}
	return at == ancestor
}

// descend takes steps that lower the cost until there are none. It tries two parents for each region: the cheapest, and
// the source, which leaves it the most time.
func (s *search) descend() {
	for improved := true; improved; {
		improved = false
		for hub := range s.tree {
			for _, parent := range [...]int{s.cheapestParent(hub), s.source} {
				if cheaper(s.try(parent, hub, false), s.cost) {
					s.take(s.trial)
					improved = true
					break
				}
			}
		}
		improved = s.hasten() || improved
	}
}

// hasten moves regions to parents that deliver earlier at no higher price, and reports whether it has moved any. The
// time gained may allow further steps.
func (s *search) hasten() (moved bool) {
	for at := range s.tree {
		if s.tree[at] == none {
			continue
		}
		parent := s.cheapestParent(at)
		earlier := s.over(s.arrival[parent], parent, at).delay < s.arrival[at].delay
		if earlier && s.prices[parent][at] <= s.prices[s.tree[at]][at] && s.fits(parent, at) {
			s.tree[at] = byte(parent)
			s.take(s.tree)
			moved = true
		}
	}
	return moved
}

// escape leaves local optima: it forces each step even though it costs more, descends from there, and keeps the result if
// that is cheaper. It ends when no step helps, or when the work has reached a limit.
func (s *search) escape(limit int) {
	scout := newSearch(s.graph, s.audience, s.tree)
	for improved := true; improved; {
		improved = false
		for hub := range s.tree {
			if s.work+scout.work < limit && s.escapeThrough(hub, scout) {
				improved = true
			}
		}
	}
	s.work += scout.work
}

// escapeThrough forces the steps of one hub until one leads to a cheaper tree. A hub outside the tree is also tried at the
// end of its cheapest path, which can have further waypoints. A hub in the tree is also taken out.
func (s *search) escapeThrough(hub int, scout *search) bool {
	if hub == s.source {
		return false
	}
	if s.tree[hub] != none {
		copy(s.trial, s.tree)
		s.trial[hub] = none
		if s.follow(scout, none) {
			return true
		}
	}
	s.tree = s.extended(s.tree)
	s.arrival = s.arrivals(s.tree)
	copy(s.latest, s.limits) // a forced step may make the regions below it late
	s.work += 2 * len(s.tree) * len(s.tree)
	parents := slices.Clone(s.members)
	if nearest := int(s.tree[hub]); !slices.Contains(parents, nearest) {
		parents = append(parents, nearest)
	}
	for _, parent := range parents {
		for _, greedy := range [...]bool{false, true} {
			if s.try(parent, hub, greedy) < unusable && s.follow(scout, hub) {
				return true
			}
		}
	}
	s.take(s.tree)
	return false
}

// follow has scout descend from trial, in which regions that are late or cut off first take their cheapest paths. If
// the result is cheaper than the tree, it continues from there and returns true.
func (s *search) follow(scout *search, pinned int) bool {
	start := s.workingPart(s.trial)
	if !start.reaches(s.audience) {
		start = s.extended(start.pruned(s.audience))
		s.work += 2 * len(start) * len(start)
	}
	scout.pinned = pinned
	scout.take(start)
	scout.descend()
	if !cheaper(scout.cost, s.cost) {
		return false
	}
	s.take(scout.tree)
	s.descend()
	return true
}
