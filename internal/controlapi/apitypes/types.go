// Package apitypes has the documents that the control API and its client share.
package apitypes

import (
	"encoding/json"
	"time"
)

// Package control answers with these types. Their names are those of the schemas in /v1/openapi.json, and the doc tags
// their descriptions.

// ScopePrefix begins the scope of every account.
const ScopePrefix = "tn_"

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
	SharedSeats   bool       `json:"shared_seats,omitempty" doc:"several viewers may watch from one seat although max_viewers is set"`
	OverLimit     string     `json:"over_limit,omitempty" enum:"refuse,warn,cut_off" doc:"at a limit on viewers or traffic: refuse new viewers (the default), only warn, or also cut off its viewers once the traffic is used up"`

	MaxRecordingBytes *int64 `json:"max_recording_bytes,omitempty" doc:"how much each archive keeps of its recordings, in bytes; absent = as the archive is set"`
	MaxRecordingAgeS  *int64 `json:"max_recording_age_s,omitempty" doc:"how many seconds archives keep its recordings; absent = as the archive is set"`
	MaxTranscoded     *int64 `json:"max_transcoded_streams,omitempty" doc:"how many of its streams may have transcode; absent = no limit"`

	MaxBroadcasts *int64 `json:"max_broadcasts,omitempty" doc:"how many broadcasts it may publish at each relay and ingest; absent = as those are set"`
	MaxPublishBPS *int64 `json:"max_publish_bps,omitempty" doc:"how many bits per second it may send to each relay and ingest; absent = as those are set"`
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
	Record    bool      `json:"record,omitempty" doc:"archives record it"`
	Rewind    bool      `json:"rewind,omitempty" doc:"its viewers may rewind the shows that are live while their tokens are valid, and anonymous ones its public recordings"`
	Transcode bool      `json:"transcode,omitempty" doc:"transcoders make smaller renditions of it, and AAC from Opus"`
	Created   time.Time `json:"created"`
	Exposed   bool      `json:"exposed,omitempty" doc:"an outdated relay or archive opens it to the tokens of a stream above it; only for operators"`

	SharedSeats bool `json:"shared_seats,omitempty" doc:"several viewers may watch from one seat although seats are limited"`
	Unconfirmed bool `json:"unconfirmed,omitempty" doc:"it was public in the backup that the store was restored from, and is private until public is set"`

	Region        string `json:"region,omitempty" doc:"id of the region whose origin its publishers use; absent = home"`
	RegionIgnored string `json:"region_ignored,omitempty" doc:"why region has no effect; absent = it has"`

	HLSAccess string `json:"hls_access,omitempty" doc:"when its viewers get HLS: always, unless_limited or never"`
	Warning   string `json:"warning,omitempty" doc:"what its owner should know about its settings"`

	Ingest    IngestAddresses `json:"ingest,omitzero" required:"false" doc:"where encoders send it; absent = the fleet has no ingest with an address"`
	HLS       string          `json:"hls,omitempty" doc:"its playlist; TOKEN in it stands for a viewer's token"`
	Thumbnail string          `json:"thumbnail,omitempty" doc:"a recent JPEG of it while it is live, with the same tokens as hls; it needs a transcoder"`
	Reports   string          `json:"reports,omitempty" doc:"where hls.js, Shaka Player and others post CMCD version 2, with the same tokens as hls"`
	Watch     string          `json:"watch,omitempty" doc:"a page that plays it; unless it is public, append #token= and a viewer's token"`
	Key       string          `json:"key,omitempty" doc:"sk_…; only in the answer to with_key, and it cannot be shown again"`
	KeyID     string          `json:"key_id,omitempty" doc:"key_…, the id of that key"`
}

// The values of a stream's hls_access. HLS has no sessions, so any number of players can share one token there.
const (
	HLSAlways        = "always"
	HLSUnlessLimited = "unless_limited" // by seats, or by one viewer per seat
	HLSNever         = "never"
)

// HLSAccesses lists those values, the strictest last.
var HLSAccesses = []string{HLSAlways, HLSUnlessLimited, HLSNever}

// KeyPlaceholder and TokenPlaceholder stand in an address for a secret that the API does not have.
const KeyPlaceholder, TokenPlaceholder = "STREAM_KEY", "TOKEN"

// IngestAddresses are the URLs at which an encoder publishes a stream. Each ends with a stream key.
type IngestAddresses struct {
	RTMPS string `json:"rtmps,omitempty" doc:"ends with the key that was just created, or else with STREAM_KEY"`
	RTMP  string `json:"rtmp,omitempty" doc:"likewise; without TLS, so it exposes the key"`
	SRT   string `json:"srt,omitempty" doc:"likewise"`
	WHIP  string `json:"whip,omitempty" doc:"likewise"`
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
	Clip      bool      `json:"clip,omitempty" doc:"it is in the link to a clip"`
	Issued    time.Time `json:"issued"`
	Expires   time.Time `json:"expires"`
	Ends      time.Time `json:"ends,omitzero" required:"false" doc:"the ends_at that it was given; absent = none"`
	Nodes     []string  `json:"nodes" nullable:"false" doc:"relays where it has a session"`
}

// The names of types that end in Body are those that /v1/openapi.json has had from the first release on.

// UsedAccountBody is an account with what it uses.
type UsedAccountBody struct {
	Account
	Streams    int64 `json:"streams" doc:"how many streams it has"`
	Viewers    int64 `json:"viewers" doc:"how many viewers have a seat"`
	MonthBytes int64 `json:"month_bytes" doc:"bytes sent to viewers this month (UTC)"`
}

// PublisherAnswerBody is a token for publishing, and where to use it.
type PublisherAnswerBody struct {
	Stream          string   `json:"stream"`
	Broadcast       string   `json:"broadcast" doc:"path to publish at, below the URL"`
	URL             string   `json:"url" doc:"relay to connect to, for a publisher that takes only one"`
	URLs            []string `json:"urls" nullable:"false" doc:"origins that can take the broadcast, best first; the token is valid at each"`
	RegionIgnored   string   `json:"region_ignored,omitempty" doc:"why urls do not begin with the region that the request or the stream names"`
	Token           string   `json:"token" doc:"JWT for the relay"`
	TokenID         string   `json:"token_id"`
	ExpiresAt       int64    `json:"expires_at" doc:"expiry of the token, in Unix seconds"`
	EndsAt          int64    `json:"ends_at,omitempty" doc:"the time that no renewal passes, in Unix seconds"`
	RelayCertSHA256 string   `json:"relay_cert_sha256,omitempty"`
}

// ChannelTestBody is what became of a test alert at each channel.
type ChannelTestBody struct {
	Channels []ChannelResult `json:"channels" nullable:"false"`
}

// ChannelResult is what became of a test alert.
type ChannelResult struct {
	Name  string `json:"name" doc:"as in the fleet file; webhook = the one of the settings"`
	Error string `json:"error,omitempty" doc:"why it did not arrive; absent = it did"`
}

// Change is a line of the audit trail.
type Change struct {
	ID       string          `json:"id" doc:"rises with time"`
	At       time.Time       `json:"at"`
	Who      string          `json:"who" doc:"name of an operator, or scope of an account"`
	Operator bool            `json:"operator" doc:"false: an account"`
	Call     string          `json:"call" doc:"operationId of the call"`
	Target   string          `json:"target" doc:"what was changed, such as accounts/tn_…"`
	From     string          `json:"from" doc:"address of the caller"`
	Details  json.RawMessage `json:"details,omitempty" doc:"what was sent"`
}
