// Package usagerecord has the records of a session log, which package usage makes and package sessionlog writes.
package usagerecord

import "time"

// Record describes a session that has ended, or in the file of open sessions a session or link so far.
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
	Transport       string    `json:"transport"`      // quic, webtransport, websocket, tcp, unix, http
	Proto           string    `json:"proto"`          // such as moq-lite-05
	Address         string    `json:"addr,omitempty"` // without port; only when the operator asks for it
	SentBytes       uint64    `json:"sent_bytes"`     // as the transport counts them
	ReceivedBytes   uint64    `json:"received_bytes"`
	Reason          string    `json:"reason"` // why it ended; "" = the client left
	// Metered is nil in the records of relays that count a session only when it ends.
	Metered *Metered `json:"metered,omitempty"`
}

// Metered is what a relay found out while a session or link was open.
type Metered struct {
	Hours []Reading `json:"hours,omitempty"` // at the last full hours, oldest first; at most MaxHours
	Peer  string    `json:"peer,omitempty"`  // of a Link: the URL that the relay dialled
}

// MaxHours is the most readings in a record.
const MaxHours = 24

// Reading has the counters of a session at one moment.
type Reading struct {
	At              time.Time `json:"at"`
	DurationSeconds float64   `json:"duration_s"`
	SentBytes       uint64    `json:"sent_bytes"`
	ReceivedBytes   uint64    `json:"received_bytes"`
}

// Reading returns the counters of the record.
func (r Record) Reading() Reading {
	return Reading{r.At, r.DurationSeconds, r.SentBytes, r.ReceivedBytes}
}

// Kind is what a session was for.
type Kind string

// The kinds of sessions.
const (
	Viewer    Kind = "viewer"
	Publisher Kind = "publisher"
	Peer      Kind = "peer" // another relay
	// Link is what the sessions that the relay dialled to one peer have carried for the account in Scope. It is in the
	// file of open sessions, and in the log once the relay has started again.
	Link Kind = "link"
	// Restream is what an archive has sent to another platform.
	Restream Kind = "restream"
	// Transcode is the time for which a transcoder has encoded a rendition.
	Transcode Kind = "transcode"
	// Lost stands for records that will never reach the API, and its Reason says why. It is uploaded, and never in a file.
	Lost Kind = "lost"
)
