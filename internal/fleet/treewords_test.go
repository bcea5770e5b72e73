package fleet

import "testing"

func TestComparisonOfCosts(t *testing.T) {
	for want, costs := range map[string][2]float64{
		"the same as": {0, 0}, "more than": {1, 0}, "100 % less than": {0, 1}, "40 % less than": {3, 5},
		"25 % more than": {5, 4}, "about the same as": {1000, 1001},
	} {
		if got := comparison(costs[0], costs[1]); got != want {
			t.Errorf("%v: %q, want %q", costs, got, want)
		}
	}
}
