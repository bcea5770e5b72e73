package whatif

import "math"

// Rules is what each rule of steering does to the fleet after the change. Each is compared alone, so savings do not add up.
type Rules struct {
	Affinity      Affinity      `json:"affinity"`
	Prices        Prices        `json:"prices"`
	NearOrigins   NearOrigins   `json:"near_origins"`
	CheapestTrees CheapestTrees `json:"cheapest_trees"`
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
