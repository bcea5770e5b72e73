package treeplan

import (
	"bytes"
	"iter"
	"slices"
)

// Tree has the index of each region's parent.
type Tree []byte

// none is the parent of the source, and of a region that the tree does not reach.
const none = 255

func emptyTree(regions int) Tree { return bytes.Repeat([]byte{none}, regions) }

// arcs yields the links that bring a stream to some regions, each once.
func (t Tree) arcs(audience []int) iter.Seq[arc] {
	return func(yield func(arc) bool) {
		var seen [none]bool
		for _, at := range audience {
			for ; t[at] != none && !seen[at]; at = int(t[at]) {
				seen[at] = true
				if !yield(arc{int(t[at]), at}) {
					return
				}
			}
		}
	}
}

// pruned returns the part of the tree that an audience needs.
func (t Tree) pruned(audience []int) Tree {
	needed := emptyTree(len(t))
	for a := range t.arcs(audience) {
		needed[a.to] = t[a.to]
	}
	return needed
}

func (t Tree) reaches(audience []int) bool {
	return !slices.ContainsFunc(audience, func(at int) bool { return t[at] == none })
}

// depth returns the number of links above a region. It ends on a loop too, with more than maxDepth.
func (t Tree) depth(at int) (links int) {
	for ; t[at] != none && links <= maxDepth; at = int(t[at]) {
		links++
	}
	return links
}

// descend appends the source and the regions that it reaches to order, each after its parent.
func (t Tree) descend(order []int, source int) []int {
	var firstChild, nextSibling [none]byte // each plus 1, so that 0 = none
	for at, parent := range t {
		if parent != none {
			nextSibling[at], firstChild[parent] = firstChild[parent], byte(at+1)
		}
	}
	order = append(order, source)
	for i := 0; i < len(order); i++ {
		for child := firstChild[order[i]]; child != 0; child = nextSibling[child-1] {
			order = append(order, int(child-1))
		}
	}
	return order
}

// cost returns the price of a gigabyte that a tree brings to an audience, with penalties.
func (g *graph) cost(t Tree, audience []int) (sum float64) {
	for a := range t.arcs(audience) {
		sum += g.prices[a.from][a.to]
	}
	return sum
}

// arrivals returns the reach of the regions in a tree.
func (g *graph) arrivals(t Tree) []reach {
	all := make([]reach, len(t))
	for _, at := range t.descend(make([]int, 0, len(t)), g.source)[1:] {
		all[at] = g.over(all[t[at]], int(t[at]), at)
	}
	return all
}

// workingPart returns a tree without the links that cannot be used or arrive too late, and without all below them.
func (g *graph) workingPart(t Tree) Tree {
	working, arrivals := emptyTree(len(t)), make([]reach, len(t))
	for _, at := range t.descend(make([]int, 0, len(t)), g.source)[1:] {
		parent := int(t[at])
		arrivals[at] = g.over(arrivals[parent], parent, at)
		fed := parent == g.source || working[parent] != none
		if fed && g.prices[parent][at] < unusable && arrivals[at].within(g.limits[at]) {
			working[at] = t[at]
		}
	}
	return working
}

// extended returns a tree that reaches every region, each new one by its cheapest path from those that t has. Of equal
// paths it takes the fastest. This is Dijkstra's algorithm, without the steps that would break a limit.
func (g *graph) extended(t Tree) Tree {
	arrivals, whole := g.arrivals(t), slices.Clone(t)
	costs, done := make([]float64, len(t)), make([]bool, len(t))
	for at := range t {
		if t[at] == none && at != g.source {
			costs[at] = unusable
		}
	}
	better := func(cost float64, r reach, than int) bool {
		return cheaper(cost, costs[than]) || !cheaper(costs[than], cost) && r.delay < arrivals[than].delay
	}
	for range t {
		from := slices.Index(done, false)
		for at := from + 1; at < len(t); at++ {
			if !done[at] && costs[at] < unusable && better(costs[at], arrivals[at], from) {
				from = at
			}
		}
		done[from] = true
		for to, price := range g.prices[from] {
			r := g.over(arrivals[from], from, to)
			if t[to] == none && !done[to] && price < unusable && r.within(g.limits[to]) && better(costs[from]+price, r, to) {
				whole[to], costs[to], arrivals[to] = byte(from), costs[from]+price, r
			}
		}
	}
	return whole
}

// completed returns a tree that reaches every region. Those that t lacks keep their parent in the default tree, which needs
// no further link, or pull from the source if that would be too late.
func (g *graph) completed(t, defaultTree Tree) Tree {
	if bytes.Count(t, []byte{none}) == 1 {
		return t
	}
	arrivals, whole := g.arrivals(t), slices.Clone(t)
	for _, at := range defaultTree.descend(make([]int, 0, len(t)), g.source)[1:] {
		if t[at] != none {
			continue
		}
		parent := int(defaultTree[at])
		if !g.over(arrivals[parent], parent, at).within(g.limits[at]) {
			parent = g.source
		}
		whole[at], arrivals[at] = byte(parent), g.over(arrivals[parent], parent, at)
	}
	return whole
}

// cheaper compares sums of prices, which depend on their order in the last digits.
func cheaper(a, b float64) bool { return a < b*(1-1e-9) }
