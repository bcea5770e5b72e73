package whatif

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// curveBudgets are the budgets for which the cost is given, besides that of the file and none.
var curveBudgets = []time.Duration{
	0, 5 * time.Millisecond, 10 * time.Millisecond, usualBudget, 50 * time.Millisecond, 100 * time.Millisecond, 200 * time.Millisecond,
}

// CheapestTrees is what planned trees save on the links between regions. Its costs are those of these links, for a day.
type CheapestTrees struct {
	Rule
	BudgetMs *int64  `json:"budget_ms"` // nil = there is none
	PerDay   Effect  `json:"cost_per_day"`
	Cheapest float64 `json:"cheapest_per_day"`  // without regard to delay and capacity
	FromHome float64 `json:"from_home_per_day"` // if every region pulled every stream from home
	// Share is the saving as a part of the cost of all traffic without the rule, that to viewers included; nil = some has no price.
	Share *float64     `json:"share_of_bill,omitempty"`
	Curve []CurvePoint `json:"curve,omitempty"`
	// UnknownPairs counts the pairs of regions whose round trip is unknown. Under a budget, trees take no detour over them.
	UnknownPairs int `json:"unknown_round_trips"`
}

// CurvePoint is the plan for one budget.
type CurvePoint struct {
	BudgetMs *int64  `json:"budget_ms"` // nil = there is none
	PerDay   float64 `json:"cost_per_day"`
	// Via are the regions that pass on a stream which is published elsewhere, and Waypoints those of them that do so for a
	// stream which they do not watch.
	Via       []string `json:"via,omitempty"`
	Waypoints []string `json:"waypoints,omitempty"`
}

// cheapestTrees compares the outcome with plans for several budgets. observe returns the outcome of another file.
func (o outcome) cheapestTrees(m *mesh, observe func(*fleet.File) outcome) CheapestTrees {
	f, budget := o.file, usualBudget
	if f.CheapestTrees {
		budget = f.TreeBudget
	}
	c := CheapestTrees{Rule: Rule{Enabled: f.CheapestTrees}, BudgetMs: budgetMs(budget)}
	switch {
	case f.Currency == "":
		c.Skipped = "it needs prices_per_gb"
		return c
	case len(f.Regions) == 1:
		c.Skipped = "the fleet has one region"
		return c
	case len(f.Unpriced()) > 0:
		c.Skipped = "it needs between_regions for " + strings.Join(f.Unpriced(), ", ")
		return c
	}
	on := c.drawCurve(o, m, budget)
	off := o
	if c.Enabled {
		without := *f
		without.CheapestTrees = false
		off, on = observe(&without), o.betweenRegions(anyRelay)
	}
	c.PerDay = effect(off.betweenRegions(anyRelay), on)
	c.Cheapest = min(c.Cheapest, c.PerDay.Off, c.PerDay.On)
	c.Saving = round(c.PerDay.Off - c.PerDay.On)
	switch bill := compare(off, off).Bill; {
	case bill.Partial():
	case bill.PerDay.After > 0:
		c.Share = new(round(c.Saving / bill.PerDay.After))
	default:
		c.Share = new(0.0)
	}
	return c
}

// drawCurve sets the figures that come from the planner alone, and returns the cost for one budget.
func (c *CheapestTrees) drawCurve(o outcome, m *mesh, budget time.Duration) (perDay float64) {
	unplanned := o.betweenRegions(func(id string) bool { return !o.file.IsOrigin(id) }) // edges that bypass their origin
	point := func(f forecast, hops func(treeplan.Stream) []treeplan.Hop) CurvePoint {
		p := o.priceTrees(f.streams, m.byName, hops)
		p.PerDay = round(p.PerDay + unplanned)
		return p
	}
	free := m.forecast(o.network, o.audience, treeplan.NoBudget)
	unbounded, regions := point(free, free.plan.Hops), len(free.plan.Regions)
	c.UnknownPairs = free.plan.Unmeasured()
	c.Cheapest = min(unbounded.PerDay, round(24*free.bill.Cheapest+unplanned))
	c.FromHome = point(free, func(s treeplan.Stream) []treeplan.Hop {
		if !free.plan.Has(s.Source) {
			return nil
		}
		return free.plan.HopsFromHome(s, o.file.Home)
	}).PerDay

	budgets := slices.Clone(curveBudgets)
	if budget != treeplan.NoBudget && !slices.Contains(budgets, budget) {
		budgets = append(budgets, budget)
		slices.Sort(budgets)
	}
	var p CurvePoint
	perDay = unbounded.PerDay
	for i, b := range budgets {
		// A larger budget changes nothing if no round trip is known, or once the cost is that without a budget.
		if i == 0 || c.UnknownPairs < regions*(regions-1)/2 && p.PerDay != unbounded.PerDay {
			bounded := m.forecast(o.network, o.audience, b)
			p = point(bounded, bounded.plan.Hops)
		}
		p.BudgetMs = budgetMs(b)
		c.Curve, c.Cheapest = append(c.Curve, p), min(c.Cheapest, p.PerDay)
		if b == budget {
			perDay = p.PerDay
		}
	}
	c.Curve = append(c.Curve, unbounded)
	return perDay
}

// priceTrees returns what streams cost on their trees. Unlike the planner's bill, it allows for regions that pull only a
// part of what a simulated stream stands for. index has the place of each path in the load.
func (o outcome) priceTrees(streams []treeplan.Stream, index map[string]int, hops func(treeplan.Stream) []treeplan.Hop) (p CurvePoint) {
	via, waypoints := make(map[string]bool), make(map[string]bool)
	for _, s := range streams {
		mbps := make(map[string]float64) // into each region
		for id, load := range o.audience {
			if region := o.file.RegionOf(id); slices.Contains(s.Audience, region) {
				mbps[region] = max(mbps[region], load.pulls(index[s.Path]))
			}
		}
		for _, hop := range slices.Backward(hops(s)) {
			mbps[hop.From] = max(mbps[hop.From], mbps[hop.To])
			p.PerDay += perDay(mbps[hop.To], o.file.RegionPrice(hop.From, hop.To)).Amount
			if hop.From != s.Source {
				via[hop.From] = true
			}
			if !slices.Contains(s.Audience, hop.To) {
				waypoints[hop.To] = true
			}
		}
	}
	p.Via, p.Waypoints = slices.Sorted(maps.Keys(via)), slices.Sorted(maps.Keys(waypoints))
	return p
}

func anyRelay(string) bool { return true }

// betweenRegions returns what it costs a day that some relays pull from other regions.
func (o outcome) betweenRegions(pulls func(relay string) bool) (cost float64) {
	for ends, mbps := range o.flows {
		sender, receiver := ends[0], ends[1]
		if sender != Publishers && o.file.RegionOf(sender) != o.file.RegionOf(receiver) && pulls(receiver) {
			cost += perDay(mbps, o.file.LinkPrice(sender, receiver)).Amount
		}
	}
	return cost
}

func budgetMs(budget time.Duration) *int64 {
	if budget == treeplan.NoBudget {
		return nil
	}
	return new(budget.Milliseconds())
}
