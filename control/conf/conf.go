// Package conf is the settings of the control API: one struct, each field its
// environment variable, flag, key and help.
package conf

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/service/servertls"
)

// Control is the configuration of one instance of the control API. The credentials are
// in files, so that neither the environment nor a command line shows them.
type Control struct {
	Listen         config.HostPort `key:"listen" help:"TCP address of the API; plain HTTP unless tls.cert or tls.acme is set, for use behind a proxy"`
	TLSCert        []string        `key:"tls.cert" was:"tls_cert" help:"PEM files of certificate chains, in the same order as tls.key; reloaded when they change"`
	TLSKey         []string        `key:"tls.key" was:"tls_key" help:"PEM files of private keys"`
	TLSACME        []string        `key:"tls.acme" was:"tls_acme" help:"host names to get certificates for from the authority of acme, which connects to port 443 or 80"`
	TLSRoots       []string        `key:"tls.root" was:"tls_roots" help:"PEM files of the CAs whose client certificates allow relays to ask for their peers"`
	PublicURL      string          `key:"public_url" secret:"url" help:"URL at which customers and viewers reach the API, such as https://live.example.com/; streams have no watch address without it"`
	InternalListen config.HostPort `key:"internal.listen" was:"internal_listen" help:"TCP address for /metrics, /health, /ready and /ready/renewals in plain HTTP; keep it on loopback"`

	FleetFile string `key:"fleet_file" help:"JSON file of regions and relays; reloaded when it changes"`
	// Relays are used in the order written, without a fleet.
	Relays          []string `key:"relays" help:"URLs of the relays to offer, without a fleet file"`
	RelayCertSHA256 []string `key:"relay_cert_sha256" help:"SHA-256 of the relays' certificates, in hex, if they are self-signed: browsers trust them by it"`
	EventRelays     []string `key:"event_relays" help:"URLs at which the API reaches relays to publish timed events; empty = those that publishers are given"`

	Store          string        `key:"store" secret:"url" help:"SQLite file on a local disk, or a postgres:// URL that several instances share"`
	StoreFile      string        `key:"store_file" help:"file whose first line is the value of store, for a URL with a password"`
	StoreImport    string        `key:"store_import" help:"SQLite file of an earlier store; if it exists, it is copied into the empty PostgreSQL store before the API starts, and renamed to FILE.moved"`
	KeyRotation    time.Duration `key:"key_rotation" help:"age at which the key that signs tokens is replaced; at least 1h"`
	UsageKeep      time.Duration `key:"usage_keep" help:"how long records of ended sessions are kept; at least 1h. Their usage is kept for good"`
	UsageHoursKeep time.Duration `key:"usage_hours_keep" help:"how long usage is kept by the hour; after that it is kept by the day. 0 = only for the present day"`
	EvidenceSize   config.Bytes  `key:"evidence_size" help:"room in the store for measurements of streams and viewers; beyond it, the account that has most loses its oldest"`

	MeterKeyFile    string `key:"meter_key_file" help:"file of the keys that agents present, one per line; reloaded when it changes"`
	OperatorKeyFile string `key:"operator_key_file" help:"file of the operators' keys (ok_…), one per line; reloaded when it changes; empty = operators have no access"`

	TokenTTL            time.Duration   `key:"token_ttl" help:"how long viewers' tokens are valid unless a call asks for something else; 1m to 24h"`
	HLSWithSeats        bool            `key:"hls_with_seats" help:"new streams get HLS even if their seats are limited, which HLS cannot enforce; false = their hls_access starts as unless_limited"`
	TrustedProxies      []string        `key:"trusted_proxies" help:"addresses and networks of proxies whose X-Forwarded-For header is trusted"`
	CallsPerAddress     float64         `key:"calls_per_address" help:"calls without a key that one address may make per second, with bursts of ten times as many; 0 = no limit"`
	WrongKeysPerAddress float64         `key:"wrong_keys_per_address" help:"calls with a wrong key that one address may make per second before it gets 429 in place of 401, with bursts of ten times as many; 0 = no limit"`
	Account             AccountLimits   `key:"account"`
	WebhookNetworks     []string        `key:"webhook_networks" help:"private or loopback addresses and networks that the webhooks of all accounts may lead to; empty = only the public internet"`
	StatusName          string          `key:"status_name" help:"name on the status page"`
	GeoCity             string          `key:"geo_city_mmdb" help:"MaxMind database of cities, needed for selection \"measured\""`
	GeoASN              string          `key:"geo_asn_mmdb" help:"MaxMind database of networks, needed for selection \"measured\""`
	AlertURLFile        string          `key:"operator_alert_url_file" help:"file whose first line is the URL of the webhook for alerts; empty = they are only logged"`
	AlertFormat         AlertFormat     `key:"operator_alert_format" help:"format of the alerts that the webhook gets"`
	AlertSecretFile     string          `key:"operator_alert_secret_file" help:"file of the secret that signs alerts in json format"`
	ACME                certs.Authority `key:"acme"`
	Log                 logging.Config  `key:"log"`
	ShutdownPatience    time.Duration   `key:"drain_timeout" was:"shutdown_patience" help:"how long running requests may continue after a stop signal"`
}

// ServerTLS returns the settings of the listener's certificates.
func (v Control) ServerTLS() servertls.Config {
	return servertls.Config{Cert: v.TLSCert, Key: v.TLSKey, ACME: v.TLSACME, Root: v.TLSRoots, Authority: v.ACME}
}

// AccountLimits keep one account from using up what all share. An account that is above one keeps what it has.
type AccountLimits struct {
	Calls        float64 `key:"calls" help:"calls with its keys that an account may make per second, except for tokens and timed events, with bursts of ten times as many; 0 = no limit"`
	TokenCalls   float64 `key:"token_calls" help:"calls for tokens and timed events that an account and its encoders may make per second, with bursts of ten times as many; 0 = no limit"`
	Streams      int     `key:"streams" help:"streams of an account that has no max_streams; at most 10000, as with 0"`
	NameBytes    int     `key:"name_bytes" help:"bytes that the names of an account's streams may have together; 0 = no limit"`
	StreamKeys   int     `key:"stream_keys" help:"keys of all streams of an account; 0 = no limit"`
	Tokens       int     `key:"tokens" help:"tokens of an account's viewers that have not expired, and likewise of its publishers; closed ones count for both; renewals are never refused; 0 = no limit"`
	ClosedTokens int     `key:"closed_tokens" help:"closed tokens of an account that relays refuse at the door; agents end the sessions of the others; 0 = as many as fit"`
	Waiting      int     `key:"waiting" help:"viewers in all waiting rooms of an account; 0 = no limit"`
	Transcoding  bool    `key:"transcoding" help:"new accounts may transcode; false = their max_transcoded_streams starts at 0"`

	IdempotencyKeys int `key:"idempotency_keys" help:"idempotency keys of an account or an operator that have not expired, and as many of its calls for tokens; 0 = no limit"`
}

// AlertFormat is the form of an alert.
type AlertFormat string

// Choices lists the formats.
func (AlertFormat) Choices() []string { return []string{"json", "discord", "slack"} }

// Default is the configuration when no source says anything.
func Default() Control {
	return Control{
		Listen: "127.0.0.1:8080", InternalListen: "127.0.0.1:4490", Store: "moqmesh-control.db",
		KeyRotation: 30 * 24 * time.Hour, UsageKeep: 90 * 24 * time.Hour, UsageHoursKeep: 45 * 24 * time.Hour, TokenTTL: 10 * time.Minute,
		EvidenceSize: 2 << 30,
		Account: AccountLimits{
			Calls: 50, TokenCalls: 2000, Streams: 10_000, NameBytes: 1 << 20, StreamKeys: 20_000, Tokens: 200_000, ClosedTokens: 20_000, Waiting: 50_000,
			IdempotencyKeys: 200_000,
		},
		CallsPerAddress: 20, WrongKeysPerAddress: 5, StatusName: "moqmesh", AlertFormat: "json",
		ACME: certs.DefaultAuthority, Log: logging.Default, ShutdownPatience: 10 * time.Second,
	}
}
