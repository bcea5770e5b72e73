package admin

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// State is the state of a relay.
type State struct {
	RelayID string `json:"relay_id"` // its hop id, in decimals
	Node    string `json:"node"`     // its own URL (cluster.node); "" = none
	Trouble string `json:"trouble"`  // why it cannot pull from a relay that it should; "" = it can
	// Links counts the relays that it can pull from; nil = unknown, or they are dialled on demand.
	Links      *int   `json:"links,omitempty"`
	CertSHA256 string `json:"cert_sha256,omitempty"` // hash of the certificate that clients get, in hex; "" = none
	// Certificate is why clients refuse that certificate, "" = they accept it. Refuses is why new viewers
	// are refused although the relay is not too busy, "" = they are not.
	Certificate string `json:"certificate,omitempty"`
	// CertNames are the names for which it has certificates; nil = any name may do.
	CertNames []string  `json:"cert_names,omitempty"`
	Refuses   string    `json:"refuses,omitempty"`
	Version   string    `json:"version"`
	Started   time.Time `json:"started"`
	// Sessions counts open sessions, Viewers those of neither publishers nor relays.
	Sessions int `json:"sessions"`
	Viewers  int `json:"viewers"`
	// Publishers counts the sessions that announce something, by account.
	Publishers map[string]int `json:"publishers"`
	// Live holds the token ids of open sessions, sorted, each once. A seat for one viewer is listed as "seat:…"
	// while somebody watches from it, and can be closed like a token.
	Live      []string  `json:"live"`
	SentBytes uint64    `json:"sent_bytes"` // to all sessions since Started
	Admission Admission `json:"admission"`
	Peers     []Link    `json:"peers,omitempty"` // its links with other relays, at most MaxLinks
	ScopeRev  uint64    `json:"scope_rev"`       // of the scope file in force; 0 = none
	// Boundaries: it keeps the token of a stream out of the streams below it. Relays up to 0.3.0 do not.
	Boundaries bool `json:"boundaries,omitempty"`
	// Trees says that the relay asks an API for its peers, and follows the planned trees in that list.
	Trees bool `json:"trees,omitempty"`
	// Shortages lists the shared limits that have recently run out.
	Shortages []apitypes.Shortage `json:"shortages,omitempty"`
	// Health has what is wrong with its certificates and tokens, and when the first certificate ends.
	Health condition.Report `json:"health,omitzero"`
}

// MaxLinks limits the links in a State.
const MaxLinks = 1000

// Link is a link with another relay. Its counters belong to the session.
type Link struct {
	URL         string  `json:"url"` // without query; of an inbound link an address, if the peer does not announce itself
	Inbound     bool    `json:"inbound,omitempty"`
	Up          bool    `json:"up"`
	Session     uint64  `json:"session,omitempty"` // 0 = none
	RTTms       float64 `json:"rtt_ms,omitempty"`
	Sent        uint64  `json:"sent_bytes,omitempty"`
	Received    uint64  `json:"received_bytes,omitempty"`
	PacketsSent uint64  `json:"sent_packets,omitempty"`
	PacketsLost uint64  `json:"lost_packets,omitempty"`
	// PacketsReceived and PacketsMissed are those of the peer that arrived and that did not; both 0 = the transport cannot tell.
	PacketsReceived uint64 `json:"received_packets,omitempty"`
	PacketsMissed   uint64 `json:"missed_packets,omitempty"`
}

// Admission is the state of admission control.
type Admission struct {
	Enabled   bool    `json:"enabled"` // admission.enabled
	Saturated bool    `json:"saturated"`
	Busy      float64 `json:"busy"`     // 0 to 1, smoothed
	SinceS    float64 `json:"since_s"`  // seconds since Saturated last changed
	Cordoned  bool    `json:"cordoned"` // an operator has refused new viewers
	// MaxSendMbps is admission.max_send_mbps; 0 = no limit.
	MaxSendMbps uint64 `json:"max_send_mbps,omitempty"`
}

// Bounds of a request.
const (
	MaxBody = 1 << 20 // bytes
	MaxIDs  = 10_000  // token ids in one list
)

type closeRequest struct {
	IDs []string `json:"ids"`
}

type closeReply struct {
	Closed int `json:"closed"`
}

type cordon struct {
	On *bool `json:"on"`
}
