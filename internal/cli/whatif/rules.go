package whatif

import (
	"encoding/json"
	"math"
)

// Rules is what each rule of steering does to the fleet after the change. Each is compared alone, so savings do not add up.
type Rules struct {
	Affinity      Affinity      `json:"affinity"`
	Prices        Prices        `json:"prices"`
	NearOrigins   NearOrigins   `json:"near_origins"`
	CheapestTrees CheapestTrees `json:"cheapest_trees"`
}

// MarshalJSON leaves out the figures of a rule that is skipped, since their zeros would read as results.
func (r Rules) MarshalJSON() ([]byte, error) {
	type skipped struct {
		Enabled  bool   `json:"enabled"`
		Skipped  string `json:"skipped"`
		Reported *int   `json:"reported_copies,omitempty"` // a measurement, which holds without the estimate
	}
	unlessSkipped := func(figures any, rule Rule, reported *int) any {
		if rule.Skipped != "" {
			return skipped{rule.Enabled, rule.Skipped, reported}
		}
		return figures
	}
	return json.Marshal(struct {
		Affinity      any `json:"affinity"`
		Prices        any `json:"prices"`
		NearOrigins   any `json:"near_origins"`
		CheapestTrees any `json:"cheapest_trees"`
	}{
		unlessSkipped(r.Affinity, r.Affinity.Rule, r.Affinity.Reported), unlessSkipped(r.Prices, r.Prices.Rule, nil),
		unlessSkipped(r.NearOrigins, r.NearOrigins.Rule, nil), unlessSkipped(r.CheapestTrees, r.CheapestTrees.Rule, nil),
	})
}

// Rule is what all rules have.
type Rule struct {
	Enabled bool    `json:"enabled"`           // in the fleet file
	Skipped string  `json:"skipped,omitempty"` // why there are no figures
	Saving  float64 `json:"saving_per_day"`    // negative = it costs money
	// Partial says that the rule also affects traffic without a price, which Saving leaves out.
	Partial bool `json:"partial,omitempty"`
}

// Effect is a figure without a rule and with it.
type Effect struct {
	Off float64 `json:"off"`
	On  float64 `json:"on"`
}

func effect(off, on float64) Effect { return Effect{round(off), round(on)} }

// round removes the noise that sums of fractions leave. Adding 0 turns -0 into 0.
func round(v float64) float64 { return math.Round(v*1e6)/1e6 + 0 }

// open returns the edges of a region that take new viewers.
func (o outcome) open(region string) []string {
	return o.openEdges(region, func(id string) bool { return o.ways[id] != nil })
}
