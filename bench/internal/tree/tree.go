// Package tree computes what it costs to bring one broadcast to several relays of a small mesh.
package tree

import (
	"math"
	"slices"
)

// Prices has the price of the link between every two relays, the same in both directions.
type Prices [][]int

// Of is the price of routes, each a list of relays. A link that several of them take in one direction is paid once.
func (p Prices) Of(routes [][]int) (sum int) {
	paid := make(map[[2]int]bool)
	for _, route := range routes {
		for i := 1; i < len(route); i++ {
			if link := [2]int{route[i-1], route[i]}; !paid[link] {
				paid[link] = true
				sum += p[link[0]][link[1]]
			}
		}
	}
	return sum
}

// ShortestPaths is the price if each viewer's relay takes its own cheapest route from the source (Bellman-Ford).
func (p Prices) ShortestPaths(source int, viewers []int) int {
	distance, via := slices.Clone(p[source]), slices.Repeat([]int{source}, len(p))
	for range p {
		for from := range p {
			for to, price := range p[from] {
				if distance[from]+price < distance[to] {
					distance[to], via[to] = distance[from]+price, from
				}
			}
		}
	}
	var links [][]int
	for _, at := range viewers {
		for ; at != source; at = via[at] {
			links = append(links, []int{via[at], at})
		}
	}
	return p.Of(links)
}

// Cheapest is the price of the cheapest tree that joins the relays, through any others (a Steiner tree). It tries every
// set of those, so it suits up to about 20 relays.
func (p Prices) Cheapest(relays []int) int {
	least := math.MaxInt
	for others := range 1 << len(p) {
		var nodes []int
		for i := range p {
			if others>>i&1 == 1 || slices.Contains(relays, i) {
				nodes = append(nodes, i)
			}
		}
		least = min(least, p.spanning(nodes))
	}
	return least
}

// spanning is the price of the minimum spanning tree (Prim).
func (p Prices) spanning(nodes []int) (sum int) {
	for joined := 1; joined < len(nodes); joined++ {
		next, price := 0, math.MaxInt
		for _, from := range nodes[:joined] {
			for i := joined; i < len(nodes); i++ {
				if p[from][nodes[i]] < price {
					next, price = i, p[from][nodes[i]]
				}
			}
		}
		nodes[joined], nodes[next], sum = nodes[next], nodes[joined], sum+price
	}
	return sum
}
