package apitypes

import "time"

// AccountWebhook is a webhook of an account, without its secret and the rest of its URL.
type AccountWebhook struct {
	ID      string    `json:"id" doc:"wh_…"`
	Name    string    `json:"name,omitempty"`
	Host    string    `json:"host" doc:"of its URL"`
	Created time.Time `json:"created"`

	Waiting     int64           `json:"waiting" doc:"events that are not delivered yet"`
	Sent        int64           `json:"sent" doc:"events that were delivered"`
	Dropped     int64           `json:"dropped" doc:"events that were refused, failed too often, or were the oldest in a full queue"`
	LastSent    time.Time       `json:"last_sent,omitzero" required:"false"`
	LastFailure *WebhookFailure `json:"last_failure,omitempty"`
}

// WebhookFailure is an attempt to deliver an event that failed.
type WebhookFailure struct {
	At     time.Time `json:"at"`
	Reason string    `json:"reason"`
}

// NewWebhook is the answer to POST /v1/webhooks.
type NewWebhook struct {
	AccountWebhook
	Secret string `json:"secret" doc:"whsec_…, which signs its events; it cannot be shown again"`
}

// WebhookList is the answer to GET /v1/webhooks.
type WebhookList struct {
	Webhooks []AccountWebhook `json:"webhooks" nullable:"false"`
	Next     string           `json:"next,omitempty" doc:"the parameter after for the next page; absent = this is the last"`
}

// The types of events.
const (
	StreamLive     = "stream.live"
	StreamIdle     = "stream.idle"
	EncoderChanged = "stream.encoder_changed"
	LimitNear      = "limit.near"
	LimitReached   = "limit.reached"
	WebhookTest    = "webhook.test"

	TimelineReady    = "timeline.ready"
	RecordingReady   = "recording.ready"
	RecordingMissing = "recording.missing"
	RecordingResumed = "recording.resumed"
)

// Event is what a webhook is sent.
type Event struct {
	Type            string           `json:"type"`
	At              time.Time        `json:"at"`
	Scope           string           `json:"scope"`
	Status          *StreamStatus    `json:"status,omitempty"`
	PreviousEncoder string           `json:"previous_encoder,omitempty"`
	Limit           *LimitUse        `json:"limit,omitempty"`
	Recording       *ListedRecording `json:"recording,omitempty"`
	Timeline        *Timeline        `json:"timeline,omitempty"`
}

// LimitUse is how much of a limit an account uses.
type LimitUse struct {
	Name string `json:"name"` // the field of the account, such as max_viewers
	Max  int64  `json:"max"`
	Used int64  `json:"used"`
}
