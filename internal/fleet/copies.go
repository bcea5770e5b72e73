package fleet

import (
	"cmp"
	"math"
	"slices"
)

// Demand is what steering by price needs to know about a stream.
type Demand struct {
	Path    string         // of its broadcast, as in a plan of trees
	Region  string         // that it names for its publisher; "" = none
	Viewers map[string]int // by relay, with those who are on their way
}

// noParent is the parent of the region in which a stream is published.
const noParent = -1

// copies is where a stream is, and how it would get elsewhere. All slices are indexed like the regions.
type copies struct {
	*topology
	parents []int
	viewers []int
	reached []bool // the origin has the stream
}

// copiesOf returns the copies that the audience of a stream needs, and what they cost for each Mbit/s and hour.
func (s *topology) copiesOf(d Demand) (c copies, cost Cost) {
	c = copies{topology: s, parents: s.parentsFor(d), viewers: make([]int, len(s.regions)), reached: make([]bool, len(s.regions))}
	for id, count := range d.Viewers {
		if n := s.nodes[id]; n != nil && !n.lost {
			c.viewers[s.routes.index[n.region.ID]] += count
		}
	}
	for i, r := range s.regions {
		if c.viewers[i] == 0 {
			continue
		}
		cost = cost.Plus(CostOf(1, 1, s.edgePrice(r)))
		for at := i; at != noParent && !c.reached[at]; at = c.parents[at] {
			c.reached[at] = true
			cost = cost.Plus(CostOf(1, 1, c.linkPrice(at)))
		}
	}
	return c, cost
}

// CopyCost returns what an hour of a stream of 1 Mbit/s costs on the links to the regions in which it is watched, and to one edge of
// each.
func (s *topology) CopyCost(d Demand) Cost {
	_, cost := s.copiesOf(d)
	return cost
}

// noLink is the price of a step that needs no link.
var noLink = new(0.0)

// edgePrice returns the price of a gigabyte from a region's origin to the relay that serves a viewer; nil = it is not stated.
func (s *topology) edgePrice(r *region) *float64 {
	if r.OriginServes {
		return noLink
	}
	return s.file.RegionPrice(r.ID, r.ID)
}

// linkPrice returns the price of a gigabyte from the parent of a region; nil = it is not stated.
func (c copies) linkPrice(at int) *float64 {
	if c.parents[at] == noParent {
		return noLink
	}
	return c.file.RegionPrice(c.regions[c.parents[at]].ID, c.regions[at].ID)
}

// missing returns for each region what a gigabyte costs on the links that a first viewer there would add, as far as they have a price.
func (c copies) missing() []float64 {
	prices, known := make([]float64, len(c.regions)), slices.Clone(c.reached)
	var toOrigin func(at int) float64
	toOrigin = func(at int) float64 {
		if !known[at] && c.parents[at] != noParent {
			known[at] = true // before the call, which then ends even if a stale plan leaves a loop
			prices[at] = *cmp.Or(c.linkPrice(at), noLink) + toOrigin(c.parents[at])
		}
		return prices[at]
	}
	for i := range c.regions {
		toOrigin(i)
	}
	for i, r := range c.regions {
		if c.viewers[i] == 0 {
			prices[i] += *cmp.Or(c.edgePrice(r), noLink)
		}
	}
	return prices
}

// addCopyShares raises the price of each region that lacks a stream by one viewer's share of the copy.
//
// The copy is shared by as many viewers as now watch in more expensive regions, since those are the best forecast of who
// will come. So a growing audience gets its copy once it pays more than that would cost. From then on the copy is free
// until its last viewer leaves, which keeps the order from flapping.
func (s *topology) addCopyShares(prices []float64, d Demand) {
	c, _ := s.copiesOf(d)
	missing, listed := c.missing(), slices.Clone(prices)
	order := make([]int, len(prices))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(listed[b], listed[a]) })
	var payingMore, counted int
	for place, at := range order {
		if place > 0 && listed[at] < listed[order[place-1]] {
			payingMore = counted
		}
		counted += c.viewers[at]
		share := missing[at] / float64(max(payingMore, 1))
		prices[at] = math.Round((listed[at]+share)*1e12) / 1e12 // so that equal sums make a tie
	}
}
