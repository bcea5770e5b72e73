package fleet

import (
	"fmt"
	"testing"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// A viewer saves 0.01 in b and 0.015 in c, and a copy costs 0.02 on each link.
const copiedFleet = `{"home": "a", "per_region": 1, %s
	"prices_per_gb": {"currency": "USD", "viewers": 0.09, "between_regions": 0.02,
		"from": {"b": {"viewers": 0.08}, "c": {"viewers": 0.075, "within_region": %g}}},
	"regions": [
		{"id": "a", "origin": {"id": "a", "url": "https://a.example/", "viewers": true}},
		{"id": "b", "origin": {"id": "b", "url": "https://b.example/", "viewers": true}},
		{"id": "c", "origin": {"id": "c-origin", "url": "https://co.example/"}, "edges": [{"id": "c", "url": "https://c.example/"}]}]}`

func TestCopiesCountInThePrice(t *testing.T) {
	const (
		budget = `"latency_budget_ms": 25,`
		chain  = budget + `"link_costs": {"a": {"b": 1, "c": 9}, "b": {"c": 1}},`
		trees  = budget + `"cheapest_trees": true,`
	)
	plan := &treeplan.Plan{
		Regions:  []string{"c", "b", "a"},
		Defaults: map[string]treeplan.PlannedTree{"a": {Source: "a", Parents: treeplan.Tree{1, 2, 255}}},
		Streams:  map[string]treeplan.PlannedTree{"own": {Source: "b", Parents: treeplan.Tree{1, 255, 0}}},
	}
	type viewers = map[string]int
	for name, c := range map[string]struct {
		keys   string
		within float64 // in c
		demand Demand
		want   string // regions with their tiers
	}{
		"first viewer":             {keys: budget, want: "a0 c1 b2 "},
		"one copy pays":            {keys: budget, demand: Demand{Viewers: viewers{"a": 2}}, want: "c0 a1 b1 "},
		"large audience":           {keys: budget, demand: Demand{Viewers: viewers{"a": 1000}}, want: "c0 b1 a2 "},
		"watched there":            {keys: budget, demand: Demand{Viewers: viewers{"b": 1}}, want: "b0 a1 c2 "},
		"cheaper viewers pay none": {keys: budget, demand: Demand{Viewers: viewers{"c": 1000}}, want: "c0 a1 b2 "},
		"unknown relay":            {keys: budget, demand: Demand{Viewers: viewers{"gone": 1000}}, want: "a0 c1 b2 "},
		"copy to an edge":          {keys: budget, within: 0.01, want: "a0 b1 c2 "},
		"near origin":              {keys: budget + `"near_origins": true,`, demand: Demand{Region: "b"}, want: "b0 a1 c2 "},
		"near origins are off":     {keys: budget, demand: Demand{Region: "b"}, want: "a0 c1 b2 "},
		"two links by link_costs":  {keys: chain, want: "a0 b1 c2 "},
		"waypoint by link_costs":   {keys: chain, demand: Demand{Viewers: viewers{"c": 1}}, want: "c0 b1 a2 "},
		"two links of a plan":      {keys: trees, want: "a0 b1 c2 "},
		"waypoint of a plan":       {keys: trees, demand: Demand{Viewers: viewers{"c": 1}}, want: "c0 b1 a2 "},
		"own tree":                 {keys: trees, demand: Demand{Path: "own"}, want: "b0 c1 a2 "},
		"no latency budget":        {demand: Demand{Viewers: viewers{"c": 1000}}, want: "a0 b0 c0 "},
	} {
		f, err := Parse(fmt.Appendf(nil, copiedFleet, c.keys, c.within))
		if err != nil {
			t.Fatal(err)
		}
		s := NewState(begin, f)
		s.SetPlan(plan)
		for _, id := range []string{"a", "b", "c-origin", "c"} {
			if _, err := s.Beat(begin, heartbeat.Beat{Node: id, Seq: 1, RelayOK: true}); err != nil {
				t.Fatal(err)
			}
		}
		var got string
		for _, r := range s.OfferFor(begin, selection.Viewer{}, "st", &c.demand).Relays {
			got += fmt.Sprintf("%s%d ", r.Region, r.Tier)
		}
		if got != c.want {
			t.Errorf("%s: the order is %s, want %s", name, got, c.want)
		}
	}
}
