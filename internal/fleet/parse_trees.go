package fleet

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/treeplan"
)

const (
	treesKey      = "cheapest_trees"
	roundTripsKey = "round_trips_ms"
	// maxDelayMs limits the budget and the round trips that a file states.
	maxDelayMs = 10_000
)

// trees reads whether money chooses the routes, and the round trips that bound it. It needs the regions.
func (p *parser) trees(f fields) {
	p.file.roundTrips = p.pairs(f, roundTripsKey, p.roundTrip)
	budget := treeplan.NoBudget
	switch {
	case !f.has(treesKey):
	case f.is(treesKey, isObject):
		p.file.CheapestTrees = true
		settings, _ := p.fields(f.values[treesKey].value, treesKey, "budget_ms")
		if settings.has("budget_ms") {
			budget = time.Duration(p.integer(settings, treesKey, "budget_ms", 0, 0, maxDelayMs)) * time.Millisecond
		}
	case f.is(treesKey, isBool):
		p.file.CheapestTrees = p.boolean(f, treesKey, false)
	default:
		p.add(f.at(treesKey), `%s is %s, not true, false or an object such as {"budget_ms": 25}`, treesKey, f.values[treesKey].kind)
	}
	if !p.file.CheapestTrees {
		return
	}
	p.file.TreeBudget = budget
	if !f.has(pricesKey) {
		p.add(f.at(treesKey), "%s needs %s", treesKey, pricesKey)
	} else if free := p.file.Unpriced(); len(free) > 0 {
		p.add(f.at(pricesKey), "%s: no between_regions for %s, which %s needs: state it, even if it is 0",
			pricesKey, strings.Join(free, ", "), treesKey)
	}
	if len(p.file.linkCosts) > 0 {
		p.warn(f.at("link_costs"), "link_costs: with %s, it only ranks second routes and fallback origins", treesKey)
	}
}

// roundTrip reads milliseconds, and returns nanoseconds.
func (p *parser) roundTrip(v value, what string) (uint64, bool) {
	written, ok := v.number()
	ms, err := written.Float64()
	if ok && err == nil && ms >= 0.001 && ms <= maxDelayMs {
		return uint64(math.Round(ms * float64(time.Millisecond))), true
	}
	found := string(v.kind)
	if v.kind == isString || v.kind == isNumber {
		found = fmt.Sprintf("%.32q", v.scalar)
	}
	p.add(v.at, "%s is %s, not a number of milliseconds from 0.001 to %d without a unit", what, found, maxDelayMs)
	return 0, false
}

// Unpriced returns the regions that lack a price for sending to some other region.
func (f *File) Unpriced() (regions []string) {
	for _, r := range f.Regions {
		if t := f.tariffs[r.ID]; t.Between == nil && len(t.To) < len(f.Regions)-1 {
			regions = append(regions, r.ID)
		}
	}
	return regions
}
