package controlapi

import (
	"time"
)

// Account is an entry of GET /v1/accounts.
type Account struct {
	Scope         string     `json:"scope"`
	Name          string     `json:"name,omitempty"`
	Created       time.Time  `json:"created"`
	Suspended     *time.Time `json:"suspended"`
	MaxStreams    *int64     `json:"max_streams"`
	MaxViewers    *int64     `json:"max_viewers"`
	MaxMonthBytes *int64     `json:"max_month_bytes"`
}

// UsedAccount is the answer to GET /v1/accounts/{scope}.
type UsedAccount struct {
	Account
	Streams    int64 `json:"streams"`
	Viewers    int64 `json:"viewers"`
	MonthBytes int64 `json:"month_bytes"`
}

// Stream is an entry of GET /v1/streams.
type Stream struct {
	ID        string    `json:"id"`
	Scope     string    `json:"scope"`
	Namespace string    `json:"namespace"`
	Seats     *int64    `json:"seats"`
	TurnS     *int64    `json:"turn_s"`
	Public    bool      `json:"public"`
	Protected bool      `json:"protected"`
	Created   time.Time `json:"created"`
}
