package apitypes

import (
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
)

// The kinds of services.
const (
	IngestService    = "ingest"
	ArchiveService   = "archive"
	HLSService       = "hls"
	TranscodeService = "transcode"
)

// Limits of a [ServiceReport].
const (
	MaxServiceURLs    = 8
	MaxServiceText    = 500 // bytes of a URL or a reason
	MaxServiceViewers = 100_000
	MaxEncoding       = 1000
)

// ServiceReport is what a service says about itself in each [ServicePoll].
type ServiceReport struct {
	Kind    string   `json:"kind" pattern:"^[a-z]{1,20}$" doc:"ingest, archive, hls or transcode"`
	Region  string   `json:"region,omitempty" maxLength:"63"`
	URLs    []string `json:"urls,omitempty" maxItems:"8" doc:"its public addresses"`
	Version string   `json:"version,omitempty" maxLength:"500"`
	Unready string   `json:"unready,omitempty" maxLength:"500" doc:"why it cannot do its work; absent = it can"`
	Full    bool     `json:"full,omitempty" doc:"a transcoder takes no more broadcasts"`

	Encoding []string `json:"encoding,omitempty" maxItems:"1000" doc:"paths of the broadcasts that a full transcoder is encoding"`

	ScopeRev *uint64 `json:"scope_rev,omitempty" doc:"revision of the scope file in use; absent = it needs none"`
	RulesRev *uint64 `json:"rules_rev,omitempty" doc:"revision of the streams that it knows; absent = it needs none"`
	Archive  string  `json:"archive,omitempty" maxLength:"64" doc:"id under which an archive reports its recordings"`

	SendMbps float64          `json:"send_mbps,omitempty" minimum:"0" maximum:"1000000000" doc:"to viewers and other platforms"`
	Bitrates map[string]int64 `json:"bitrates,omitempty" doc:"bits per second that an ingest receives, by path of the broadcast"`

	Viewers  map[string]int64 `json:"viewers,omitempty" doc:"of an HLS server, by id of the stream"`
	Seatless map[string]int64 `json:"seatless,omitempty" doc:"those of them without a token, by scope of the account"`
	Tokens   []string         `json:"tokens,omitzero" required:"false" maxItems:"100000" doc:"ids of the tokens of the others; absent = as before"`

	Shortages []Shortage `json:"shortages,omitempty" maxItems:"32" doc:"shared limits that have run out in the last 30 s"`

	condition.Report

	_ struct{} `additionalProperties:"true"` // a newer service may say more
}

// ServiceOrders is the answer to a service of 0.4.0 or older, which sends a bare [ServiceReport]. Later ones get a [ServiceState].
type ServiceOrders struct {
	Warning string       `json:"warning,omitempty" doc:"for the service's log"`
	Public  *PublicRules `json:"public,omitempty" doc:"for an HLS server; absent = this instance does not know"`

	Exhausted map[string]bool `json:"exhausted,omitempty" doc:"for an archive or an HLS server: accounts without traffic left for their clips, by scope; true = running downloads are cut off too"`

	Transcode *TranscodeRules `json:"transcode,omitempty" doc:"for a transcoder; absent = it keeps those that it has"`
	Sending   *SendingRules   `json:"sending,omitempty" doc:"for an ingest; absent = it keeps those that it has"`
}

// SendingRules say how much accounts may send to an ingest.
type SendingRules struct {
	Accounts map[string]SendLimits `json:"accounts,omitempty" doc:"the accounts that have limits of their own, by scope"`
}

// TranscodeRules say which broadcasts transcoders stand by for.
type TranscodeRules struct {
	Rev     uint64            `json:"rev" doc:"revision of the streams"`
	Streams map[string]string `json:"streams,omitempty" doc:"their ids by path"`
}

// PublicRules say what an HLS server serves without a token, and what it does not serve with one.
type PublicRules struct {
	Rev     uint64               `json:"rev" doc:"revision of the streams"`
	Streams map[string]string    `json:"streams,omitempty" doc:"their ids by path; only the deprecated report leaves them out, if it has this revision"`
	Since   map[string]time.Time `json:"since,omitempty" doc:"from when on the media of those that have been private is public, by path; left out like streams"`
	NoHLS   map[string]bool      `json:"no_hls,omitempty" doc:"ids of the streams whose viewers get no HLS; left out like streams"`
	Full    map[string]bool      `json:"full,omitempty" doc:"as in AccountLimits, which is where the answer to a poll has it"`
}

// ParseServiceURL reads a public address of a service. It has a host, and no user, query or fragment.
func ParseServiceURL(address string) (u *url.URL, ok bool) {
	u, err := url.Parse(address)
	return u, err == nil && len(address) <= MaxServiceText && u.Hostname() != "" && u.User == nil && !strings.ContainsAny(address, "?#")
}
