package apitypes

import "time"

// Trees is the state of the planned trees of a fleet.
type Trees struct {
	BudgetMs *int64     `json:"budget_ms,omitempty" doc:"how much later than over its direct link a region may get a stream; absent = any time"`
	Issued   *time.Time `json:"issued,omitempty" doc:"when the plan in force was made; absent = there is none yet"`
	PerHour  LinkCosts  `json:"cost_per_hour" doc:"of the links between regions, at the present bitrates and audiences, without protected streams"`
	Streams  int        `json:"streams" doc:"that cross between regions"`
	OwnTrees int        `json:"own_trees" doc:"streams that do not follow the default tree of their source"`
	Warnings []string   `json:"warnings,omitempty" doc:"what keeps the plan from being cheaper, or from keeping a capacity"`

	RoundTripsMs map[string]map[string]float64 `json:"round_trips_ms,omitempty" doc:"between regions, as the plan assumes them; each known pair once, in the form of the fleet file"`
}

// LinkCosts compares what the links between regions cost with what they could.
type LinkCosts struct {
	Planned  float64 `json:"planned"`
	Cheapest float64 `json:"cheapest" doc:"the cheapest trees found without regard to delay and capacity"`
	FromHome float64 `json:"from_home" doc:"if every region pulled every stream from home"`
}

// StreamTree is the way that the plan gives one stream to the regions in which it is watched.
type StreamTree struct {
	Stream   string     `json:"stream"`
	Source   string     `json:"source,omitempty" doc:"region in which it is published; absent = it is not"`
	Own      bool       `json:"own" doc:"false = it follows the default tree of its source"`
	Skipped  string     `json:"skipped,omitempty" doc:"why it has no tree"`
	Outside  []string   `json:"outside,omitempty" doc:"regions with viewers that pull outside the tree, and are not in its cost"`
	Currency string     `json:"currency"`
	PerGB    float64    `json:"cost_per_gb" doc:"of all links, for each gigabyte that is published"`
	FromHome float64    `json:"from_home_per_gb" doc:"the same if every region pulled it from home"`
	Links    []TreeLink `json:"links" nullable:"false" doc:"each after the one that feeds it"`
}

// TreeLink is a link of a [StreamTree].
type TreeLink struct {
	From     string   `json:"from" doc:"region whose origin sends"`
	To       string   `json:"to"`
	Waypoint bool     `json:"waypoint,omitempty" doc:"the region that receives has no viewers of the stream"`
	PerGB    float64  `json:"price_per_gb"`
	DelayMs  *float64 `json:"delay_ms,omitempty" doc:"one way, from the source; absent = a round trip is unknown"`
	LateMs   *float64 `json:"late_ms,omitempty" doc:"how much more that is than over the direct link; can be negative"`
}
