package tree

import "testing"

// Relay 3 is a hub: no shortest path from 0 leads through it, but the cheapest tree does.
func TestPrices(t *testing.T) {
	p := Prices{{0, 10, 10, 6}, {10, 0, 10, 6}, {10, 10, 0, 6}, {6, 6, 6, 0}}
	if got := p.ShortestPaths(0, []int{1, 2}); got != 20 {
		t.Errorf("shortest paths cost %d, want 20", got)
	}
	if got := p.Cheapest([]int{0, 1, 2}); got != 18 {
		t.Errorf("the cheapest tree costs %d, want 18", got)
	}
	if got := p.Of([][]int{{0, 3, 1}, {0, 3, 2}}); got != 18 {
		t.Errorf("routes that share a link cost %d, want 18", got)
	}
	p[0][3], p[3][0] = 1, 1
	if got := p.ShortestPaths(0, []int{1, 2}); got != 13 {
		t.Errorf("shortest paths through the hub cost %d, want 13", got)
	}
}
