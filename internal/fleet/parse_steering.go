package fleet

import (
	"slices"
	"time"
)

const budgetKey, maxBudgetMs = "latency_budget_ms", 500

// steering reads the rules that order the lists of viewers and publishers. It needs the regions and the prices.
func (p *parser) steering(f fields) {
	p.file.Affinity = p.boolean(f, "affinity", false)
	p.file.NearOrigins = p.boolean(f, "near_origins", false)
	p.file.LatencyBudget = time.Duration(p.integer(f, "", budgetKey, 0, 0, maxBudgetMs)) * time.Millisecond
	switch on := p.file.LatencyBudget > 0; {
	case on && !f.has(pricesKey):
		p.add(f.at(budgetKey), "%s needs %s", budgetKey, pricesKey)
	case on && p.file.Selection == Measured:
		p.add(f.at(budgetKey), "%s needs selection %q", budgetKey, Regions)
	case !on && slices.ContainsFunc(p.file.Regions, func(r Region) bool { return r.Prepaid > 0 || r.Capacity > 0 }):
		p.warn(f.at("regions"), "prepaid and capacity have no effect without %s", budgetKey)
	}
}

// rate reads an optional rate in bit/s.
func (p *parser) rate(f fields, of, key string) (bits uint64) {
	if f.has(key) {
		bits, _ = p.capacity(f.values[key].value, name(of, key))
	}
	return bits
}
