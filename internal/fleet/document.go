package fleet

import (
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Health is the state of a region or of the whole fleet.
type Health string

// Limits of what is kept and shown.
const (
	MaxAlerts    = 200
	MaxIncidents = 20
)

// The healths.
const (
	Well     Health = "up"       // all relays serve
	Degraded Health = "degraded" // it serves, but some relays do not
	Failed   Health = "down"     // it cannot serve
)

// NodeStatus is the state of a node.
type NodeStatus string

// The statuses. [State] defines them.
const (
	Unknown   NodeStatus = "unknown"
	Up        NodeStatus = "up"
	Saturated NodeStatus = "saturated"
	Cordoned  NodeStatus = "cordoned"
	Down      NodeStatus = "down"
	// Partly applies to regions and the fleet only: they serve, but some relays do not.
	Partly NodeStatus = "degraded"
)

// Status is the public document, GET /v1/status. It contains no URL, scope or account.
type Status struct {
	State     Health         `json:"state"`
	Condition NodeStatus     `json:"condition"` // the state with the reason for "down": see RegionStatus
	Home      string         `json:"home"`
	StandIn   string         `json:"stand_in,omitempty"` // region that takes publishers while the origin of home is down
	At        time.Time      `json:"at"`
	Regions   []RegionStatus `json:"regions"`
	CutOff    bool           `json:"cut_off,omitempty"` // the API is cut off; this is the state before that
	Store     *StoreTrouble  `json:"store,omitempty"`   // absent = the control API's store works
	Incidents []Incident     `json:"incidents"`         // newest first, at most MaxIncidents
	Events    []Event        `json:"events"`            // newest first, at most MaxEvents
}

// RegionStatus is a region in a Status.
type RegionStatus struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	State Health `json:"state"`
	// Condition is the state with the reason why a region takes no new viewers: its edges are saturated or cordoned,
	// nothing is known yet, or it is down.
	Condition NodeStatus  `json:"condition"`
	Edges     int         `json:"edges"`
	EdgesUp   int         `json:"edges_up"`
	Nodes     []NodeBrief `json:"nodes"` // origin first
}

// NodeBrief is what is public about a node. Figures are those of its last heartbeat.
type NodeBrief struct {
	ID       string     `json:"id"`
	Role     Role       `json:"role"`
	Status   NodeStatus `json:"status"`
	Reason   Reason     `json:"reason,omitempty"` // why it is not up
	CPU      *float64   `json:"cpu"`              // share, 0 to 1; null = unknown
	Mem      *float64   `json:"mem"`
	Sessions int        `json:"sessions"`
	SendMbps float64    `json:"send_mbps"`
	LastSeen *int       `json:"last_seen_s"`        // seconds since its last heartbeat; null = never
	Since    int        `json:"since_s"`            // seconds since the status began
	Cordoned bool       `json:"cordoned,omitempty"` // set also while the node is down
}

// Incident is an alert without the details that only operators may see.
type Incident struct {
	Type   AlertType `json:"type"`
	Node   string    `json:"node,omitempty"`
	Region string    `json:"region"`
	At     time.Time `json:"at"`
}

// Overview is the operators' document, GET /v1/fleet.
type Overview struct {
	State     Health        `json:"state"`
	Condition NodeStatus    `json:"condition"` // as in a Status
	Home      string        `json:"home"`
	StandIn   string        `json:"stand_in,omitempty"` // as in a Status
	At        time.Time     `json:"at"`
	Regions   []RegionFull  `json:"regions"`
	CutOff    bool          `json:"cut_off,omitempty"` // as in a Status
	Store     *StoreTrouble `json:"store,omitempty"`   // as in a Status
	// Refused lists what is wrong with the newest fleet file, which is then not in use; empty = it is in use.
	Refused []string `json:"refused,omitempty"`
	// Access lists where streams are not kept apart, or are closed for longer than usual, and what to do.
	Access []string `json:"access,omitempty"`
	// KeysRefused is like Refused, for the file of operators' keys.
	KeysRefused string   `json:"keys_refused,omitempty"`
	Webhook     *Webhook `json:"webhook,omitempty"` // absent = an API older than this field
	Links       []Link   `json:"links"`             // who pulls from whom
	// OtherLinks give relays a second route. Relays of earlier releases do not dial them.
	OtherLinks []Link  `json:"other_links,omitempty"`
	Alerts     []Alert `json:"alerts"` // newest first, at most MaxAlerts
	// Ongoing are the alerts whose state goes on, the latest first.
	Ongoing []Trouble `json:"ongoing,omitempty"`
	Events  []Event   `json:"events"` // newest first, at most MaxEvents
	// ViewerRelays is the list that a viewer would get now, without the scope.
	ViewerRelays []selection.Relay `json:"viewer_relays"`
	Degraded     bool              `json:"degraded,omitempty"` // no edge is known to work
	Currency     string            `json:"currency,omitempty"` // of cost_per_hour; absent = the fleet file has no prices
	// PriceOrder has the regions, cheapest first, each with the reason; absent = prices do not steer viewers.
	PriceOrder []string `json:"price_order,omitempty"`
	// Affinity: the edges in ViewerRelays are an example, since they depend on the stream.
	Affinity bool `json:"affinity,omitempty"`
	// NearOrigins: publishers that name a region connect there first.
	NearOrigins bool `json:"near_origins,omitempty"`
	// CheapestTrees is the state of the plan; absent = the fleet file wants none.
	CheapestTrees *apitypes.Trees `json:"cheapest_trees,omitempty"`

	Services []Service `json:"services,omitempty"` // by id
	// Unrecorded are the paths of live streams that should be recorded and are not; at most 100.
	Unrecorded []string `json:"unrecorded,omitempty"`

	// Conditions are all that is wrong now, the worst first; at most MaxRaised.
	Conditions []Raised `json:"conditions,omitempty"`
	// Readings are the free space and the end of the certificate at each part that reports them.
	Readings []PartReading `json:"readings,omitempty"`
}

// Webhook is the state of this API instance's alert webhook.
type Webhook struct {
	Set bool `json:"set"` // false = alerts are only logged
	// Reason is why deliveries fail; "" = the last one succeeded, or there was none.
	Reason string     `json:"reason,omitempty"`
	Since  *time.Time `json:"since,omitempty"` // absent = deliveries work
}

// RegionFull is a region in an Overview.
type RegionFull struct {
	ID        string     `json:"id"`
	Name      string     `json:"name"`
	State     Health     `json:"state"`
	Condition NodeStatus `json:"condition"` // as in a RegionStatus
	Edges     int        `json:"edges"`
	EdgesUp   int        `json:"edges_up"`
	Nodes     []NodeFull `json:"nodes"`
	// CostPerHour is the price of what it sends to viewers, at the present rate.
	CostPerHour *float64 `json:"cost_per_hour,omitempty"`
	// UnpricedMbps is traffic to viewers that has no price, and so is not in CostPerHour.
	UnpricedMbps float64 `json:"unpriced_mbps,omitempty"`
}

// NodeFull is everything known about a node.
type NodeFull struct {
	NodeBrief
	URL          string               `json:"url"`
	Routes       string               `json:"routes,omitempty"`   // URL of its page of links and routes, for operators' browsers
	Reason       string               `json:"reason,omitempty"`   // reason with details
	Warning      string               `json:"warning,omitempty"`  // a problem that does not take the node down
	Cordoned     bool                 `json:"cordoned,omitempty"` // set also while the node is down
	RelayID      string               `json:"relay_id,omitempty"`
	AgentVersion string               `json:"agent_version,omitempty"`
	Admission    *heartbeat.Admission `json:"admission"`  // null = not reported by the relay
	Publishers   map[string]int       `json:"publishers"` // by scope
}

// Link is one relay pulling from another, and the cost it is given.
type Link struct {
	From     string `json:"from"` // the node that dials and pulls
	To       string `json:"to"`
	Cost     uint64 `json:"cost"`
	Spare    bool   `json:"spare,omitempty"`    // used only if there is no other route
	Tree     bool   `json:"tree,omitempty"`     // a planned tree uses it, or has just done so
	Capacity uint64 `json:"capacity,omitempty"` // in bit/s, as the fleet file states it
	// Up is whether the link has a session, the others are how it is; absent = the agents do not tell.
	Up    *bool    `json:"up,omitempty"`
	RTTms float64  `json:"rtt_ms,omitempty"`
	Mbps  *float64 `json:"mbps,omitempty"` // what the pulling relay receives
	Loss  *float64 `json:"loss,omitempty"` // share of the packets towards it, 0 to 1
	// BackMbps is what the dialling origin sends; absent without near origins or cheapest trees.
	BackMbps float64 `json:"back_mbps,omitempty"`
	// BackCostPerHour is the part of CostPerHour that BackMbps causes.
	BackCostPerHour float64 `json:"back_cost_per_hour,omitempty"`
	// CostPerHour is the price of Mbps and BackMbps in money; absent = the rate is unknown, or the fleet file has no prices.
	CostPerHour *float64 `json:"cost_per_hour,omitempty"`
	// UnpricedMbps is the part of Mbps and BackMbps that has no price, and so is not in CostPerHour.
	UnpricedMbps float64 `json:"unpriced_mbps,omitempty"`
	// BackUnpricedMbps is the part of UnpricedMbps that the dialling origin sends.
	BackUnpricedMbps float64 `json:"back_unpriced_mbps,omitempty"`
}
