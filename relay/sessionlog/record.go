package sessionlog

import (
	"encoding/json"
	"time"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// Record describes a session that has ended.
type Record struct {
	// ID is unique among the records of all relays, so that readers can drop duplicates.
	ID              string    `json:"id"`
	At              time.Time `json:"at"` // its end
	Started         time.Time `json:"started"`
	DurationSeconds float64   `json:"duration_s"`
	Scope           string    `json:"scope"`              // the account, "tn_x"; "" = the root
	TokenID         string    `json:"token_id,omitempty"` // jti
	Subject         string    `json:"subject,omitempty"`  // sub: the seat
	Kind            Kind      `json:"kind"`
	Transport       string    `json:"transport"`      // quic, webtransport, websocket, tcp, unix
	Proto           string    `json:"proto"`          // such as moq-lite-05
	Address         string    `json:"addr,omitempty"` // without port; only when the operator asks for it
	SentBytes       uint64    `json:"sent_bytes"`     // as the transport counts them
	ReceivedBytes   uint64    `json:"received_bytes"`
	Reason          string    `json:"reason"` // why it ended; "" = the client left
}

// Kind is what a session was for.
type Kind string

// The kinds of sessions.
const (
	Viewer    Kind = "viewer"
	Publisher Kind = "publisher"
	Peer      Kind = "peer" // another relay
)

// MaxLine is the longest line of a session log, in bytes.
const MaxLine = 16 << 10

// maxText bounds each text of a record, in bytes: some come from tokens.
const maxText = 256

// line is the record as it stands in the log.
func (r Record) line() []byte {
	for _, s := range []*string{&r.ID, &r.Scope, &r.TokenID, &r.Subject, &r.Transport, &r.Proto, &r.Address, &r.Reason} {
		*s = wire.CutText(*s, maxText)
	}
	b, err := json.Marshal(r)
	if err != nil { // a time outside of the years 0 to 9999
		r.At, r.Started, r.DurationSeconds = time.Time{}, time.Time{}, 0
		b, _ = json.Marshal(r)
	}
	return append(b, '\n')
}
