package treeplan

import (
	"math"
	"time"
)

const (
	// maxDepth limits the links between the source and a region. Relays accept routes of 32 hops, which leaves room for
	// publishers, edges and detours.
	maxDepth = 16
	// assumedDelay stands in for an unknown delay where there is no budget. It only loses ties.
	assumedDelay = time.Second
)

var unusable = math.Inf(1)

// reach is how far a region is from the source, or how far it may be.
type reach struct {
	delay time.Duration
	depth int
}

func (r reach) within(limit reach) bool { return r.delay <= limit.delay && r.depth <= limit.depth }

// graph is a network as the streams of one source see it. A direct link can always be used, so there is always a tree.
type graph struct {
	source int
	prices [][]float64       // by sender and receiver
	delays [][]time.Duration // one way, in the same order
	limits []reach           // by region
	// penalty is added to the price of a link that is down or full. It exceeds the cost of any tree without such links.
	penalty float64
}

func newGraph(n Network, source int) *graph {
	size := len(n.Regions)
	g := &graph{source: source, prices: make([][]float64, size), delays: make([][]time.Duration, size), limits: make([]reach, size)}
	highest := 0.0
	for _, row := range n.Links {
		for _, l := range row {
			highest = max(highest, l.Price)
		}
	}
	g.penalty = float64(size)*highest + 1
	bounded, direct := n.Budget != NoBudget, n.Links[source]
	for from, row := range n.Links {
		g.limits[from] = reach{math.MaxInt64, maxDepth}
		if bounded {
			g.limits[from].delay = direct[from].RoundTrip/2 + n.Budget
		}
		g.prices[from], g.delays[from] = make([]float64, size), make([]time.Duration, size)
		for to, l := range row {
			unmeasured := min(l.RoundTrip, direct[from].RoundTrip, direct[to].RoundTrip) == 0
			switch {
			case to == from, to == source, from != source && (n.Regions[from].Leaf || bounded && unmeasured):
				l.Price = unusable
			case l.Down:
				l.Price += g.penalty
			}
			g.prices[from][to], g.delays[from][to] = l.Price, l.RoundTrip/2
			if l.RoundTrip == 0 && !bounded {
				g.delays[from][to] = assumedDelay
			}
		}
	}
	return g
}

// over returns the reach of a region that pulls from one with the reach r.
func (g *graph) over(r reach, from, to int) reach {
	return reach{r.delay + g.delays[from][to], r.depth + 1}
}

// arc is one direction of a link, by the indexes of its regions.
type arc struct{ from, to int }

// penalise adds the penalty to some links, until undo is called.
func (g *graph) penalise(arcs []arc) (undo func()) {
	before := make([]float64, len(arcs))
	for i, a := range arcs {
		before[i] = g.prices[a.from][a.to]
		g.prices[a.from][a.to] += g.penalty
	}
	return func() {
		for i, a := range arcs {
			g.prices[a.from][a.to] = before[i]
		}
	}
}
