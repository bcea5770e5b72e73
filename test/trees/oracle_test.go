package trees

import (
	"math"
	"slices"
)

// The oracles share no code with the planner.

var infinite = math.Inf(1)

// cheapestTree returns the least price at which region 0 reaches an audience (Dreyfus and Wagner, for directed links).
func cheapestTree(prices [][]float64, audience []int) float64 {
	distance := distances(prices)
	// below[set][root] is the price of the cheapest tree from root to a set of the audience.
	below := make([][]float64, 1<<len(audience))
	for set := 1; set < len(below); set++ {
		forked := slices.Repeat([]float64{infinite}, len(prices))
		for i, region := range audience {
			if set == 1<<i {
				forked[region] = 0
			}
		}
		for part := (set - 1) & set; part > 0; part = (part - 1) & set {
			for fork := range forked {
				forked[fork] = min(forked[fork], below[part][fork]+below[set^part][fork])
			}
		}
		below[set] = slices.Repeat([]float64{infinite}, len(prices))
		for root := range prices {
			for fork := range prices {
				below[set][root] = min(below[set][root], distance[root][fork]+forked[fork])
			}
		}
	}
	return below[len(below)-1][0]
}

// distances returns the price of the cheapest path between all regions (Floyd and Warshall).
func distances(prices [][]float64) [][]float64 {
	d := make([][]float64, len(prices))
	for i := range d {
		d[i] = slices.Clone(prices[i])
		d[i][i] = 0
	}
	for via := range d {
		for from := range d {
			for to := range d {
				d[from][to] = min(d[from][to], d[from][via]+d[via][to])
			}
		}
	}
	return d
}

// cheapestTreeWithin returns the least price of all trees in which no region of the audience gets the stream more than
// budgetMs later than over its direct link. It tries every parent for every region, so it suits up to eight.
func cheapestTreeWithin(c cloud, audience []int, budgetMs float64) float64 {
	const absent = -1
	least, parents := infinite, make([]int, len(c.prices))
	inTime := func(region int) bool {
		delay := 0.0
		for at, links := region, 0; at != 0; at, links = parents[at], links+1 {
			if parents[at] == absent || links == len(parents) {
				return false
			}
			delay += c.roundTripsMs[parents[at]][at] / 2
		}
		return delay <= c.roundTripsMs[0][region]/2+budgetMs+1e-9
	}
	var choose func(region int, cost float64)
	choose = func(region int, cost float64) {
		switch {
		case cost >= least:
		case region < len(parents):
			if !slices.Contains(audience, region) {
				parents[region] = absent
				choose(region+1, cost)
			}
			for parent := range parents {
				if parent != region {
					parents[region] = parent
					choose(region+1, cost+c.prices[parent][region])
				}
			}
		case !slices.ContainsFunc(audience, func(region int) bool { return !inTime(region) }):
			least = cost
		}
	}
	choose(1, 0)
	return least
}
