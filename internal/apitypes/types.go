// Package apitypes has the documents that the control API and its client share.
package apitypes

import "time"

// Package control answers with these types. Their names are those of the schemas in /v1/openapi.json, and the doc tags
// their descriptions.

// Account is an account as operators see it.
type Account struct {
	Scope         string     `json:"scope" doc:"root path of its streams, tn_…"`
	Name          string     `json:"name,omitempty"`
	Created       time.Time  `json:"created"`
	Suspended     *time.Time `json:"suspended,omitempty" doc:"since when relays refuse its viewers and publishers; absent = they do not"`
	MaxStreams    *int64     `json:"max_streams,omitempty" doc:"how many streams it may have; absent = no limit"`
	MaxViewers    *int64     `json:"max_viewers,omitempty" doc:"how many viewers all its streams may have at once; absent = no limit"`
	MaxMonthBytes *int64     `json:"max_month_bytes,omitempty" doc:"how much relays may send to its viewers in a calendar month (UTC), in bytes; absent = no limit"`
	OneViewer     bool       `json:"one_viewer_per_seat,omitempty" doc:"in all its streams: of sessions that watch from one seat, only the newest stays"`
	OverLimit     string     `json:"over_limit,omitempty" enum:"refuse,warn,cut_off" doc:"at a limit on viewers or traffic: refuse new viewers (the default), only warn, or also cut off its viewers once the traffic is used up"`
}

// Stream is a stream as its account sees it.
type Stream struct {
	ID        string    `json:"id" doc:"st_…"`
	Scope     string    `json:"scope,omitempty" doc:"account that it belongs to, tn_…; only for operators"`
	Namespace string    `json:"namespace" doc:"path of the broadcast below the account's scope"`
	Seats     *int64    `json:"seats" doc:"how many may watch at once; null = no limit"`
	TurnS     *int64    `json:"turn_s" doc:"seconds that one viewer may stay; null = no limit"`
	Public    bool      `json:"public" doc:"anybody may watch"`
	Protected bool      `json:"protected" doc:"relays pull it over two routes, at twice the traffic between them"`
	OneViewer bool      `json:"one_viewer_per_seat,omitempty" doc:"of sessions that watch from one seat, only the newest stays"`
	Created   time.Time `json:"created"`
}

// StreamKey is a key of a stream without its secret.
type StreamKey struct {
	ID      string    `json:"id" doc:"key_…"`
	Name    string    `json:"name,omitempty"`
	Created time.Time `json:"created"`
}

// Token is a valid token without its secret.
type Token struct {
	ID        string    `json:"id"`
	Scope     string    `json:"scope"`
	Stream    string    `json:"stream"`
	Namespace string    `json:"namespace,omitempty" doc:"path of the broadcast below the account's scope; absent for a very new stream"`
	Subject   string    `json:"subject,omitempty" doc:"seat of a viewer, or the stream key or encoder:NAME that a publisher's token was made with"`
	Publisher bool      `json:"publisher,omitempty"`
	Issued    time.Time `json:"issued"`
	Expires   time.Time `json:"expires"`
	Nodes     []string  `json:"nodes" nullable:"false" doc:"relays where it has a session"`
}

// UsedAccount is the answer to GET /v1/accounts/{scope}.
type UsedAccount struct {
	Account
	Streams    int64 `json:"streams"`
	Viewers    int64 `json:"viewers"`
	MonthBytes int64 `json:"month_bytes"`
}
