// Package heartbeat defines the JSON exchanged between the control API and the agents beside relays: a [Beat] every few
// seconds, and a [Reply] to each.
//
// Both sides ignore unknown fields, so agents and API can be upgraded in any order. Older APIs reject such a heartbeat
// and name the field; see [Unknown].
package heartbeat

import (
	"encoding/json"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Beat is the report of an agent about its relay. Node, Seq and RelayOK are mandatory. Other fields may be absent,
// which means their zero value.
type Beat struct {
	Node string `json:"node"` // id in the fleet file; at most MaxNode bytes
	// Instance is a random id of the agent process: Seq restarts from 1 with it. At most MaxName bytes; "" = an agent
	// that does not send it.
	Instance     string `json:"instance,omitempty"`
	RelayID      string `json:"relay_id,omitempty"`      // the relay's own id; at most MaxName bytes
	RelayURL     string `json:"relay_url,omitempty"`     // the relay's URL according to itself; at most MaxURL bytes, "" = not configured
	RelayTrouble string `json:"relay_trouble,omitempty"` // why it cannot pull from a peer; at most MaxText bytes
	// RelayLinks is the number of relays that it can pull from; nil = unknown, not negative.
	RelayLinks *int `json:"relay_links,omitempty"`
	// RelayCertSHA256 is the hash of its certificate in hex; at most MaxName bytes, "" = unknown.
	RelayCertSHA256 string `json:"relay_cert_sha256,omitempty"`
	// RelayCertificate is why clients reject its certificate, RelayRefuses why it takes no new viewers although it is
	// not saturated; at most MaxText bytes, "" = not the case.
	RelayCertificate string `json:"relay_certificate,omitempty"`
	// RelayCertNames are the names in its certificates; at most MaxCertNames of at most MaxHost bytes, nil = any, or
	// unknown.
	RelayCertNames []string  `json:"relay_cert_names,omitempty"`
	RelayRefuses   string    `json:"relay_refuses,omitempty"`
	Seq            uint64    `json:"seq"`                     // counts the heartbeats of an agent process from 1
	At             time.Time `json:"at,omitzero"`             // the agent's clock, in whole milliseconds
	AgentVersion   string    `json:"agent_version,omitempty"` // at most MaxName bytes
	RelayOK        bool      `json:"relay_ok"`                // the relay's admin port responds
	KeyRefused     bool      `json:"key_refused,omitempty"`   // it responds that the agent's key is wrong
	Sessions       int       `json:"sessions"`                // current sessions; not negative
	// Restarting says that the agent is about to be started again, perhaps after its relay has drained. The API then waits longer
	// than usual for the next heartbeat, and raises no alert while the relay refuses viewers or starts.
	Restarting bool `json:"restarting,omitempty"`
	// Publishers is the number of publishing sessions by scope; at most MaxScopes.
	Publishers map[string]int `json:"publishers,omitempty"`
	Live       *Live          `json:"live,omitempty"` // nil = not reported
	// Closed acknowledges closed tokens by id; at most MaxIDs.
	Closed    []string   `json:"closed,omitempty"`
	SendMbps  float64    `json:"send_mbps"`           // sum of all sessions in Mbit/s; not negative
	Admission *Admission `json:"admission,omitempty"` // nil = not reported by the relay
	Links     []PeerLink `json:"links,omitempty"`     // with other relays; at most MaxLinks
	// MaxSendMbps is the SendMbps above which the relay refuses new viewers; 0 = no limit.
	MaxSendMbps uint64 `json:"max_send_mbps,omitempty"`
	// CPU and Mem are the relay's use of what is available to it, 0 to 1; nil = unknown.
	CPU *float64 `json:"cpu"`
	Mem *float64 `json:"mem"`
	// ScopeRev and RoutesRev are the revisions of the files that the agent has written; 0 = none. If the relay
	// does not read the scope file, ScopeRev is the one in force.
	ScopeRev  uint64 `json:"scope_rev"`
	RoutesRev uint64 `json:"routes_rev"`
	// ScopeTrouble is why the scope file is not written or not read; at most MaxText bytes, "" = no problem.
	ScopeTrouble string `json:"scope_trouble,omitempty"`
	// RelayBoundaries: the relay keeps the token of a stream out of the streams below it.
	RelayBoundaries bool `json:"relay_boundaries,omitempty"`
	// RelayTrees says that the relay asks an API for its peers, and follows the planned trees in that list.
	RelayTrees bool `json:"relay_trees,omitempty"`
	// RoundTrips has the results of [Reply.Probe] in milliseconds, by URL; 0 = no answer. There are at most
	// [apitypes.MaxRoundTrips], and none is negative.
	RoundTrips map[string]float64 `json:"round_trips_ms,omitempty"`
	// ProbesPorts says that the agent also understands udp://HOST:PORT and tcp://HOST:PORT in [Reply.Probe].
	ProbesPorts bool `json:"probes_ports,omitempty"`
	// Shortages lists the shared limits that have recently run out at the relay; at most [apitypes.MaxShortages].
	Shortages []apitypes.Shortage `json:"shortages,omitempty"`
	// Health has the conditions of the relay and its agent, their free space, and the end of the relay's certificate.
	Health condition.Report `json:"health,omitzero"`
}

// PeerLink is a link with another relay.
type PeerLink struct {
	URL     string  `json:"url"`               // of the other relay; at most MaxURL bytes
	Inbound bool    `json:"inbound,omitempty"` // the other relay dialled, and pulls
	Up      bool    `json:"up"`
	RTTms   float64 `json:"rtt_ms,omitempty"` // 0 = unknown; not negative
	// Mbps is what the dialling relay receives, Loss the lost share of the packets in the direction that carries
	// the media (from earlier releases: of those sent); both not negative, nil = unknown.
	Mbps *float64 `json:"mbps,omitempty"`
	Loss *float64 `json:"loss,omitempty"`
	// BackMbps is what this relay sends over a link that it has dialled, with acknowledgements; not negative.
	BackMbps float64 `json:"back_mbps,omitempty"`
}

// Live is a change of the list of token ids with a session. Each list has at most MaxIDs; the rest follows in later
// heartbeats.
type Live struct {
	Base    uint64   `json:"base"` // the acknowledged heartbeat that the change is relative to; 0 = Added is the complete list
	Added   []string `json:"added,omitempty"`
	Removed []string `json:"removed,omitempty"` // empty if Base is 0
}

// Admission is the relay's own decision on new viewers.
type Admission struct {
	Enabled   bool    `json:"enabled"` // false: ignore the other fields
	Saturated bool    `json:"saturated"`
	Busy      float64 `json:"busy"`    // 0 to 1, smoothed
	SinceS    float64 `json:"since_s"` // seconds since the decision last changed; not negative
}

// Reply is the API's response to a heartbeat.
type Reply struct {
	// Store identifies the store that the revisions belong to: those of different stores cannot be compared. "" = an
	// API that does not send it.
	Store  string    `json:"store,omitempty"`
	Ack    uint64    `json:"ack"`              // the newest heartbeat whose Live was applied; 0 = none
	Close  []string  `json:"close,omitempty"`  // ids of tokens to close, repeated until acknowledged
	Scope  *Document `json:"scope,omitempty"`  // the scope file, if the agent needs another one
	Routes *Document `json:"routes,omitempty"` // the routes for the coordinator file, likewise
	NextS  float64   `json:"next_s"`           // seconds until the next heartbeat
	Resync bool      `json:"resync,omitempty"` // the next heartbeat must contain the complete list
	// Probe lists the URLs of relays whose round trip the API wants; at most [apitypes.MaxProbes]. Each is repeated until
	// its result has arrived in [Beat.RoundTrips].
	Probe []string `json:"probe,omitempty"`
	// Warning is for the people who run the agent; "" = none.
	Warning string `json:"warning,omitempty"`
}

// Document is a file's content and its revision.
type Document struct {
	Rev     uint64          `json:"rev"` // from 1
	Content json.RawMessage `json:"content"`
}
