package apitypes

import (
	"encoding/json"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// The two calls of a service. Each takes the service's id in the parameter "service".
const (
	PollPath   = "/v1/fleet/poll"
	UploadPath = "/v1/fleet/upload"
)

// EvidencePath takes the [evidence.Report] of a relay, and the relay's id in the parameter "node".
const EvidencePath = "/v1/fleet/evidence"

// ServicePoll says how a service is, and asks for its state.
type ServicePoll struct {
	Rev    string        `json:"rev,omitempty" maxLength:"64" doc:"revision of the state that the service has; absent = it has none"`
	Report ServiceReport `json:"report"`

	WantsScopeFile bool `json:"wants_scope_file,omitempty" doc:"the service keeps a scope file"`
	HasAccounts    bool `json:"has_accounts,omitempty" doc:"the service knows of accounts, which an empty store must not replace"`

	_ struct{} `additionalProperties:"true"` // a newer service may say more
}

// ServiceState is all that a service needs from the control API. The answer to a poll has only the parts that have changed.
type ServiceState struct {
	Rev     string `json:"rev,omitempty" doc:"for the next poll; absent = this instance cannot tell, and the service keeps its state"`
	Warning string `json:"warning,omitempty" doc:"for the service's log"`

	ScopeFile json.RawMessage `json:"scope_file,omitempty" doc:"content of the scope file"`
	Limits    *AccountLimits  `json:"limits,omitempty"`
	Recording *RecordingRules `json:"recording,omitempty" doc:"for an archive"`
	Public    *PublicRules    `json:"public,omitempty" doc:"for an HLS server"`
	Transcode *TranscodeRules `json:"transcode,omitempty" doc:"for a transcoder"`

	SeveralHLS bool `json:"several_hls,omitempty" doc:"in every answer to an HLS server: more than one is running"`
}

// AccountLimits are the limits that a service enforces, by scope of the account.
type AccountLimits struct {
	Sending   map[string]SendLimits `json:"sending,omitempty" doc:"for an ingest: the accounts that have limits of their own"`
	Exhausted map[string]bool       `json:"exhausted,omitempty" doc:"for an archive or an HLS server: accounts without traffic left for their clips; true = running downloads are cut off too"`
	Full      map[string]bool       `json:"full,omitempty" doc:"for an HLS server: accounts that get no new viewers; true = their present ones are cut off too"`
}

// ServiceUpload is what a service has the control API store. Repeating an upload does no harm.
type ServiceUpload struct {
	Sessions     json.RawMessage  `json:"sessions,omitempty" doc:"sessions that have ended, like the records of POST /v1/usage"`
	OpenSessions json.RawMessage  `json:"open_sessions,omitempty" doc:"totals of open sessions, like the records of POST /v1/usage/running"`
	Inventory    *Inventory       `json:"inventory,omitempty"`
	Evidence     *evidence.Report `json:"evidence,omitempty" doc:"what it has measured of its streams"`

	_ struct{} `additionalProperties:"true"` // a newer service may say more
}

// Inventory says how the recordings of an archive have changed.
type Inventory struct {
	Archive string        `json:"archive" pattern:"^[A-Za-z0-9_-]{1,64}$" doc:"id of the archive's folder"`
	Report  ArchiveReport `json:"report"`
}

// UploadReceipt says that an upload is stored.
type UploadReceipt struct {
	Stored    bool           `json:"stored" doc:"always true, so that a proxy's answer is not taken for a receipt"`
	Inventory *ArchiveOrders `json:"inventory,omitempty" doc:"for an upload with an inventory"`
}
