package selection

import "slices"

// Region is the state of a region.
type Region struct {
	ID         string
	OriginDown bool   // its edges have no upstream
	Edges      []Edge // in the order of the fleet file
}

// Edge is the current state of a relay for viewers.
type Edge struct {
	ID     string // unique and not empty
	URL    string // with a slash at the end; the viewer's scope is appended
	Status Status
	Load   float64 // highest of its load figures at its last heartbeat, 0 to 1
	Seated int     // viewers sent there since then
	Metro  string  // metro; "" = unknown
	ASN    uint32  // autonomous system number; 0 = unknown
	// Sessions is how many it had at its last heartbeat.
	Sessions int
	// Arriving is how many viewers of the same stream were sent there too recently for Load to show them.
	Arriving int

	// Set by [Gather]:
	affinity uint64  // for the viewer's stream; the highest is offered first, and 0 = none
	seat     float64 // the load of one viewer; 0 = unknown
}

// Status is whether an edge can take viewers, from best to worst.
type Status uint8

// The statuses.
const (
	Up Status = iota
	Saturated
	Unknown // no heartbeat yet
	Down
	Cordoned // closed to new viewers by an operator
)

// Relay is an entry of the list in a viewer's descriptor.
type Relay struct {
	URL    string `json:"url"`
	Region string `json:"region,omitempty"`
	ID     string `json:"id,omitempty"`
	Tier   int    `json:"tier,omitempty" doc:"lower is cheaper; absent = 0"`
}

// Steering tells a player that the order of its list matters: it waits briefly for earlier relays, and stays where it is at renewals.
type Steering struct {
	BudgetMs int64 `json:"budget_ms,omitempty" doc:"how much longer the round trip to a relay of a lower tier may be"`
}

// Offer is the list of relays for a viewer, in the order in which to try them without measurements. It is empty only if
// there are no edges.
type Offer struct {
	Relays []Relay
	// Ahead is the number of relays, from the first, to which the viewer connects in advance; 0 = all.
	Ahead int
	// Trial is the id of a relay in the list that needs measurements; "" = none.
	Trial string
	// Degraded: no edge is known to work, and all are offered in case one does.
	Degraded bool
	// Steering is nil if the player takes the first relay that answers.
	Steering *Steering
	// Stream is the id of the stream whose affinity has ordered the list; "" = none has.
	Stream string
}

// In returns the relays with a scope ("tn_x") appended to their URLs.
func (o Offer) In(scope string) []Relay {
	scoped := slices.Clone(o.Relays)
	for i := range scoped {
		scoped[i].URL += scope
	}
	return scoped
}

func relay(region string, e *Edge) Relay { return Relay{URL: e.URL, Region: region, ID: e.ID} }
