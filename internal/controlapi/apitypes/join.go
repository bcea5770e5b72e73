package apitypes

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
)

// InviteRequest asks for an Invitation.
type InviteRequest struct {
	Region  string `json:"region" maxLength:"200" doc:"id of a region, which is created if the fleet lacks it"`
	Prices  Prices `json:"prices_per_gb,omitzero" required:"false" doc:"prices of a region that is not in the fleet file; they are set at once"`
	Transit bool   `json:"transit,omitempty" doc:"the relay only passes broadcasts on and serves no viewers; its region has to be new"`
}

// Invitation lets one relay join a fleet.
type Invitation struct {
	Ticket      string    `json:"ticket" doc:"jt_…; it is not stored and cannot be shown again"`
	Region      string    `json:"region"`
	Expires     time.Time `json:"expires"`
	API         string    `json:"api,omitempty" doc:"the setting public_url"`
	OlderRelays []string  `json:"older_relays,omitempty" doc:"relays of 0.3.0 or older, which do not accept the key of a member"`
}

// JoinRequest is what a relay sends to join. It creates both of its keys, so the call can be repeated.
type JoinRequest struct {
	Ticket    string `json:"ticket" maxLength:"200"`
	URL       string `json:"url" maxLength:"300" doc:"https:// address at which viewers reach the relay"`
	Key       string `json:"key" minLength:"29" maxLength:"200" doc:"mk_ and at least 26 random characters: the key with which it will call this API"`
	PublicKey string `json:"public_key" maxLength:"400" doc:"ES256 JWK whose kid begins with member-; it verifies the tokens that it presents to other relays"`
}

// Member is a relay that has joined.
type Member struct {
	ID     string    `json:"id"`
	Region string    `json:"region"`
	URL    string    `json:"url"`
	Joined time.Time `json:"joined"`

	Prices  Prices `json:"prices_per_gb,omitzero" required:"false" doc:"the prices that were stated for its region; only for operators"`
	Transit bool   `json:"transit,omitempty" doc:"it was invited to serve no viewers"`
}

// MemberList has the members in the order in which they joined.
type MemberList struct {
	Members []Member `json:"members" nullable:"false"`
	Next    string   `json:"next,omitempty" doc:"the parameter after for the next page; absent = this is the last"`
}

// Membership is what a member is told about itself.
type Membership struct {
	Member
	NodeToken string   `json:"node_token" doc:"for GET /v1/cluster/connect"`
	Pending   bool     `json:"pending,omitempty" doc:"some relays have not been given its key yet"`
	API       string   `json:"api,omitempty" doc:"the setting public_url; a member follows when it changes"`
	Instances []string `json:"instances,omitempty" doc:"api_urls of the fleet file, to all of which the member's agent reports"`
}

// CheckIn is what a member reports about its credentials and its machine.
type CheckIn struct {
	Certificate string `json:"certificate,omitempty" maxLength:"200" doc:"describes the client certificate that its relay presents"`
	URL         string `json:"url,omitempty" maxLength:"300" doc:"a new https:// address of the relay, for which the answer has a new node_token"`

	Front *condition.Report `json:"front,omitempty" doc:"what moqmesh join has found wrong on the machine; absent = no news"`
}

// Removal says where a removed member may still have access.
type Removal struct {
	ID           string   `json:"id"`
	Certificate  string   `json:"certificate,omitempty" doc:"its client certificate, which stays valid"`
	OlderRelays  []string `json:"older_relays,omitempty" doc:"relays of 0.3.0 or older, which know nothing of members and go by certificates and shared tokens"`
	SilentRelays []string `json:"silent_relays,omitempty" doc:"relays whose agents do not report; they accept the member until they do"`
	WasSilent    bool     `json:"was_silent,omitempty" doc:"it was not reporting, so usage may be missing; that is billed if it uploads it within a day"`
	InFile       bool     `json:"in_file,omitempty" doc:"the fleet file lists it too, so relays and publishers still connect to it"`
}
