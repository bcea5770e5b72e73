package trees

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

const budgetMs = 25

// eachFleet calls do with made-up fleets of 5 to 12 regions.
func eachFleet(do func(seed int, c cloud, audience []int)) {
	for seed := range testtool.Rounds(40, 300, 3000) {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		c := madeUpCloud(r, 5+r.IntN(8))
		do(seed, c, randomAudience(r, len(c.prices)))
	}
}

func TestOracles(t *testing.T) {
	// Region 1 is a hub without viewers, and the way through it to region 3 is 30 ms longer than the direct one.
	c := newCloud(4, func(from, to int) (float64, float64) {
		roundTrip := 20.0
		if from+to == 4 {
			roundTrip = 60
		}
		return []float64{9, 1, 9, 9}[from], roundTrip
	})
	audience := []int{2, 3}
	got := []float64{cheapestTree(c.prices, audience), cheapestTreeWithin(c, audience, 30), cheapestTreeWithin(c, audience, 29)}
	if want := []float64{11, 11, 18}; !slices.Equal(got, want) {
		t.Errorf("without a budget, within 30 ms and within 29 ms: %v, want %v", got, want)
	}
	eachFleet(func(seed int, c cloud, audience []int) {
		if len(c.prices) > 7 {
			return
		}
		if a, b := cheapestTree(c.prices, audience), cheapestTreeWithin(c, audience, infinite); math.Abs(a-b) > 1e-9 {
			t.Errorf("seed %d: Dreyfus-Wagner finds %g, and enumeration %g", seed, a, b)
		}
	})
}

func TestCheapestTree(t *testing.T) {
	var planned, unplanned ratios
	eachFleet(func(_ int, c cloud, audience []int) {
		optimum := cheapestTree(c.prices, audience)
		planned.add(c.route(t, noBudget, audience).cost, optimum)
		unplanned.add(c.route(t, off, audience).cost, optimum)
	})
	t.Logf("cost over the cheapest tree: %v; without a plan %v", &planned, &unplanned)
	if planned.mean() > 1.02 || planned.worst > 1.15 {
		t.Errorf("cost over the cheapest tree is %v, want at most 1.02 and 1.15", &planned)
	}
	if unplanned.mean() < 1.5 {
		t.Errorf("without a plan the cost is %v, so these fleets show little", &unplanned)
	}
}

func TestCheapestTreeWithinBudget(t *testing.T) {
	var planned ratios
	latestWithout := 0.0
	eachFleet(func(seed int, c cloud, audience []int) {
		o := c.route(t, budgetOf(budgetMs), audience)
		if o.lateMs > budgetMs {
			t.Errorf("seed %d: a region is %g ms late, want at most %d", seed, o.lateMs, budgetMs)
		}
		if len(c.prices) <= 8 {
			planned.add(o.cost, cheapestTreeWithin(c, audience, budgetMs))
			latestWithout = max(latestWithout, c.route(t, noBudget, audience).lateMs)
		}
	})
	t.Logf("cost over the cheapest tree within the budget: %v", &planned)
	if planned.worst > 1.05 {
		t.Errorf("cost over the cheapest tree within the budget is %v, want at most 1.05", &planned)
	}
	if latestWithout <= budgetMs {
		t.Errorf("without a budget no region is over %g ms late, so these fleets show little", latestWithout)
	}
}

// Each region without viewers is lost in turn, which includes every waypoint.
func TestCheapestTreeAfterALoss(t *testing.T) {
	var planned ratios
	eachFleet(func(seed int, c cloud, audience []int) {
		for lost := 1; lost < len(c.prices) && seed%4 == 0; lost++ {
			if slices.Contains(audience, lost) {
				continue
			}
			without := newCloud(len(c.prices), func(from, to int) (float64, float64) {
				if from == lost {
					return infinite, 0
				}
				return c.prices[from][to], 0
			})
			planned.add(c.route(t, noBudget, audience, lost).cost, cheapestTree(without.prices, audience))
		}
	})
	if planned.count == 0 || planned.worst > 1.05 {
		t.Errorf("cost over the new optimum is %v, want at most 1.05", &planned)
	}
}

// No relay would pull through the hub by itself, since that costs more than the direct link unless it is shared.
func TestHubWithoutViewers(t *testing.T) {
	const hub = 8
	c := newCloud(9, func(from, _ int) (float64, float64) {
		if from == hub {
			return 1, 20
		}
		return 9, 20
	})
	audience := []int{1, 2, 3, 4, 5, 6, 7}
	for _, tc := range []struct {
		trees    any
		audience []int
		want     float64
	}{
		{off, audience, 63}, {noBudget, audience, 16}, {budgetOf(10), audience, 16}, {budgetOf(9), audience, 63}, {noBudget, []int{1}, 9},
	} {
		if got := c.route(t, tc.trees, tc.audience).cost; got != tc.want {
			t.Errorf("cheapest_trees %v, viewers in %v: a gigabyte costs %g, want %g", tc.trees, tc.audience, got, tc.want)
		}
	}
}
