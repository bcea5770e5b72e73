package planning

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// maxWarnings limits each kind of warning in a status.
const maxWarnings = 20

// Status returns the state of the plan; nil if the fleet file wants none. It can be 10 s old.
func (s *Service) Status() *apitypes.Trees {
	if !s.Enabled() {
		return nil
	}
	status := *s.status.Load()
	status.BudgetMs = nil
	if budget := s.cfg.Tracker.Fleet().TreeBudget; budget != treeplan.NoBudget {
		status.BudgetMs = new(budget.Milliseconds())
	}
	if h := s.handout.Load(); h != nil && h.plan != nil { // they are not saved with the status, which is read often
		status.RoundTripsMs = roundTripsOf(h.plan)
	}
	if s.unsaved.Load() && s.cfg.Watch.Held() {
		status.Warnings = append(slices.Clip(status.Warnings), "the store refuses new plans, so relays keep the last one; the log says why")
	}
	return &status
}

// roundTripsOf returns the round trips that a plan knows, in milliseconds.
func roundTripsOf(p *treeplan.Plan) map[string]map[string]float64 {
	all := make(map[string]map[string]float64)
	for from, roundTrips := range p.RoundTrips {
		row := make(map[string]float64)
		for to, roundTrip := range roundTrips[:from] {
			if roundTrip > 0 {
				row[p.Regions[to]] = round(float64(roundTrip) / float64(time.Millisecond))
			}
		}
		if len(row) > 0 {
			all[p.Regions[from]] = row
		}
	}
	return all
}

func statusOf(v fleet.Survey, p *treeplan.Plan, b treeplan.Bill) apitypes.Trees {
	status := apitypes.Trees{
		Issued: new(p.Issued.UTC().Truncate(time.Second)), Streams: b.Streams, OwnTrees: b.OwnTrees,
		PerHour: apitypes.LinkCosts{Planned: round(b.Planned), Cheapest: round(b.Cheapest), FromHome: round(b.FromHome)},
	}
	var leftOut, overloaded, down, waiting, bypassed []string
	for _, region := range slices.Sorted(maps.Keys(v.LeftOut)) {
		leftOut = append(leftOut, fmt.Sprintf("region %s is in no tree: %s", region, v.LeftOut[region]))
	}
	for _, ends := range b.Overloaded {
		overloaded = append(overloaded, fmt.Sprintf("the plan exceeds the capacity from %s to %s: no other way was found within the budget", ends[0], ends[1]))
	}
	for _, ends := range b.Avoided {
		down = append(down, fmt.Sprintf("trees avoid the link between %s and %s: it is down, or has just come back", ends[0], ends[1]))
	}
	for _, region := range b.OnProbation {
		waiting = append(waiting, fmt.Sprintf("region %s has just come back, and passes nothing on until it has worked for a while", region))
	}
	for _, region := range v.Outside(slices.Collect(maps.Keys(v.Bypassed))) {
		if v.LeftOut[region] == "" {
			bypassed = append(bypassed, fmt.Sprintf("viewers in region %s are outside the trees and their costs, because its origin is cordoned or down", region))
		}
	}
	status.Warnings = slices.Concat(shortened(leftOut), shortened(bypassed), shortened(overloaded), shortened(down), shortened(waiting))
	if unknown := p.Unmeasured(); unknown > 0 && v.File.TreeBudget != treeplan.NoBudget {
		status.Warnings = append(status.Warnings, fmt.Sprintf(
			"pairs of regions whose round trip is not known yet, so that trees cannot use their link: %d; if that lasts, let their origins reach each other, or set round_trips_ms", unknown))
	}
	if b.TooLight > 0 {
		status.Warnings = append(status.Warnings, fmt.Sprintf("light streams that follow a default tree because the lists of peers are full: %d", b.TooLight))
	}
	return status
}

func shortened(warnings []string) []string {
	if len(warnings) <= maxWarnings {
		return warnings
	}
	return append(warnings[:maxWarnings], fmt.Sprintf("and %d more like that", len(warnings)-maxWarnings))
}

// round leaves six decimals, which hides the errors of adding floats.
func round(x float64) float64 { return math.Round(x*1e6) / 1e6 }
