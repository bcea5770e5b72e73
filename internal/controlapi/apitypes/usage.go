package apitypes

import "time"

// Usage is the total of all sessions of one kind.
type Usage struct {
	Kind          string  `json:"kind" doc:"viewer, publisher, peer, internal, restream, transcode or storage"`
	Sessions      int64   `json:"sessions" doc:"how many ended; seconds and bytes include those that are still open"`
	Seconds       float64 `json:"duration_s"`
	SentBytes     int64   `json:"sent_bytes"`
	ReceivedBytes int64   `json:"received_bytes"`

	StoredByteHours int64 `json:"stored_byte_hours,omitempty" doc:"of the kind storage: the size of recordings times the hours that they were kept"`
}

// UsagePart is the usage of one account, or of what else was asked for with by.
type UsagePart struct {
	Scope     string `json:"scope"`
	Stream    string `json:"stream,omitempty" doc:"absent for sessions that began before an upgrade, or with a token that is not this API's"`
	Namespace string `json:"namespace,omitempty" doc:"path of the broadcast below the account's scope, also if the stream was deleted"`
	Usage
	Name   string    `json:"name,omitempty" doc:"of the account, also if it was deleted"`
	Region string    `json:"region,omitempty" doc:"absent for relays that are not in the fleet file, and for records from before an upgrade"`
	Start  time.Time `json:"start,omitzero" doc:"of the hour or day (UTC)"`
}

// UsagePeriod is the time from From until before To.
type UsagePeriod struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// UsageDocumentBody is the answer as JSON. /v1/openapi.json has had this name from the first release on.
type UsageDocumentBody struct {
	Scope string      `json:"scope"`
	From  time.Time   `json:"from"`
	To    time.Time   `json:"to"`
	Usage []Usage     `json:"usage" nullable:"false"`
	Parts []UsagePart `json:"parts,omitempty" doc:"as asked for with by"`

	Name      string       `json:"name,omitempty" doc:"of the account"`
	Rounded   *UsagePeriod `json:"rounded,omitempty" doc:"the period that was added up, if from or to had to be rounded to a whole hour, or an old one to a day"`
	KeptFrom  time.Time    `json:"kept_from,omitzero" doc:"present if from is earlier: the store has no usage from before this time"`
	HoursFrom time.Time    `json:"hours_from,omitzero" doc:"present if by has hour and from is earlier: before this time, a part is a whole day"`

	StoredBytes int64 `json:"stored_bytes,omitempty" doc:"size of the recordings now, whatever the period"`
}
