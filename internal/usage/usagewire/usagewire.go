// Package usagewire defines the JSON in which agents report open sessions to the control API.
package usagewire

import (
	"time"

	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// OpenSession is what an agent reports of an open session or link. The API reads thousands a second, so it has no more
// than billing needs, in the forms that are cheapest to decode.
type OpenSession struct {
	ID      string     `json:"id"`
	Scope   string     `json:"scope,omitempty"`
	TokenID string     `json:"token_id,omitempty"`
	Kind    string     `json:"kind,omitempty" doc:"publisher, peer or link; absent = viewer"`
	Peer    string     `json:"peer,omitempty" doc:"of a link: the URL that the relay dialled"`
	Started int64      `json:"started" doc:"Unix time in milliseconds"`
	Totals  [4]int64   `json:"totals" doc:"when they were read, likewise; and since its start: milliseconds, bytes sent, bytes received"`
	Hours   [][4]int64 `json:"hours,omitempty" doc:"its totals at earlier full hours, oldest first"`
}

// OpenSessionOf returns the report of a record, without the readings up to a time.
func OpenSessionOf(r sessionlog.Record, known time.Time) OpenSession {
	totals := func(v sessionlog.Reading) [4]int64 {
		return [...]int64{v.At.UnixMilli(), int64(v.DurationSeconds * 1000), int64(v.SentBytes), int64(v.ReceivedBytes)}
	}
	s := OpenSession{ID: r.ID, Scope: r.Scope, TokenID: r.TokenID, Started: r.Started.UnixMilli(), Totals: totals(r.Reading())}
	if r.Kind != sessionlog.Viewer {
		s.Kind = string(r.Kind)
	}
	if r.Metered != nil {
		s.Peer = r.Metered.Peer
		for _, h := range r.Metered.Hours {
			if h.At.After(known) {
				s.Hours = append(s.Hours, totals(h))
			}
		}
	}
	return s
}
