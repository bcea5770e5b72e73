package apitypes

import "time"

// Costs is what the traffic of a fleet cost, at the prices of its time.
type Costs struct {
	Currency string     `json:"currency" doc:"ISO 4217"`
	From     time.Time  `json:"from" doc:"the first day (UTC)"`
	To       time.Time  `json:"to" doc:"the day after the last"`
	Cost     float64    `json:"cost" doc:"of all items"`
	Items    []CostItem `json:"items" nullable:"false" doc:"regions before links"`

	UnpricedBytes int64 `json:"unpriced_bytes,omitempty" doc:"traffic that had no price in this currency, and is not in cost"`
}

// CostItem is the traffic of a region to its viewers, or of a link in both directions.
type CostItem struct {
	Day      time.Time   `json:"day,omitzero" doc:"with by=day"`
	Region   string      `json:"region,omitempty" doc:"absent for a link, and for traffic whose region is unknown"`
	From     string      `json:"from,omitempty" doc:"of a link: the relay that dials and pulls"`
	To       string      `json:"to,omitempty" doc:"of a link: the other relay"`
	Bytes    int64       `json:"bytes"`
	Cost     float64     `json:"cost"`
	Accounts []CostShare `json:"accounts,omitempty" doc:"with by=account; the dearest first"`

	UnpricedBytes int64 `json:"unpriced_bytes,omitempty" doc:"the part of bytes that had no price, and is not in cost"`
}

// CostShare is an account's part of a [CostItem].
type CostShare struct {
	Scope string  `json:"scope" doc:"empty for traffic of no account, such as a link's own"`
	Name  string  `json:"name,omitempty"`
	Bytes int64   `json:"bytes"`
	Cost  float64 `json:"cost"`
	Share float64 `json:"share" doc:"of the item's bytes, 0 to 1"`

	UnpricedBytes int64 `json:"unpriced_bytes,omitempty" doc:"the part of bytes that had no price, and is not in cost"`
}
