// Package webhook delivers events to the webhooks that accounts set.
//
// Each webhook has a queue in the store. An event joins it in the transaction that saves what it tells of, so it is
// neither lost nor made twice when an instance stops. [Sender] works off the queues, each by itself, and [Guard] keeps
// it away from the operator's own networks.
package webhook

import (
	"crypto/rand"
	"encoding/json"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Limits.
const (
	MaxPerAccount = 5
	MaxWaiting    = 5000 // events of one webhook; beyond that the oldest is dropped
)

// Hook is a webhook with the state of its queue. Its events are numbered from 1.
type Hook struct {
	ID, Scope, Name string
	URL             string // a secret, too
	Secret          []byte
	Created         time.Time

	Queued, Settled int64 // the newest event, and the newest that waits no more
	Sent, Dropped   int64
	SentAt          time.Time // of the last delivery
	Failure         string    // of the last attempt that failed
	FailedAt        time.Time
}

// Event is a message for the webhooks of an account.
type Event struct {
	Scope string
	ID    string // the same for all attempts
	Body  string
	Seq   int64 // its number, once it is in a queue
}

// NewEvent encodes an event and gives it an id.
func NewEvent(e apitypes.Event) Event {
	e.At = e.At.UTC().Truncate(time.Second)
	body, _ := json.Marshal(e) // it has only texts, numbers and times of this clock
	return Event{Scope: e.Scope, ID: "msg_" + rand.Text(), Body: string(body)}
}

// happened returns the time in an event's body, or now if it has none or a later one.
func (e Event) happened(now time.Time) time.Time {
	var body struct {
		At time.Time `json:"at"`
	}
	if json.Unmarshal([]byte(e.Body), &body) != nil || body.At.IsZero() || body.At.After(now) {
		return now
	}
	return body.At
}

// Progress is what has become of the oldest events of a webhook.
type Progress struct {
	Outcomes []Outcome // in order
	Failure  string    // "" = no attempt failed
	FailedAt time.Time
}

// Outcome says that an event was delivered or given up.
type Outcome struct {
	Seq       int64
	Delivered bool
	At        time.Time
}

// Enqueue returns the number of a new event, and drops the oldest if too many wait.
func (h *Hook) Enqueue() int64 {
	if h.Queued++; h.Queued-h.Settled > MaxWaiting {
		h.Settled++
		h.Dropped++
	}
	return h.Queued
}

// Settle records progress. Recording it again changes nothing.
func (h *Hook) Settle(p Progress) {
	for _, o := range p.Outcomes {
		if o.Seq <= h.Settled {
			continue
		}
		if h.Settled = o.Seq; o.Delivered {
			h.Sent, h.SentAt = h.Sent+1, o.At
		} else {
			h.Dropped++
		}
	}
	if p.Failure != "" {
		h.Failure, h.FailedAt = p.Failure, p.FailedAt
	}
}
