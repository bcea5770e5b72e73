package conf

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/quicbuild"
)

// Relay is the configuration of one relay. [Default] gives the values that
// hold when nothing is said; the zero value of a field means "none" unless its
// help says otherwise. It is not changed after it has been handed over.
type Relay struct {
	Listen     Listen          `key:"listen"`
	Connect    Connect         `key:"connect"`
	QUIC       QUIC            `key:"quic"`
	Cluster    Cluster         `key:"cluster"`
	Auth       Auth            `key:"auth" reload:"live"`
	Web        Web             `key:"web"`
	Internal   Internal        `key:"internal"`
	Admin      Admin           `key:"admin"`
	SessionLog SessionLog      `key:"session_log"`
	ACME       certs.Authority `key:"acme"`
	Cache      Cache           `key:"cache" reload:"live"`
	Limits     Limits          `key:"limits" reload:"live"`
	// Admission is about viewers: see there.
	Admission Admission      `key:"admission" reload:"live"`
	Log       logging.Config `key:"log"`
	Stats     Stats          `key:"stats" inert:"stats broadcasts are not built: stats.* has no effect but for stats.node, the internal listener serves /metrics"`

	// DrainTimeout starts with the first SIGINT or SIGTERM; a second one ends
	// the relay at once.
	DrainTimeout time.Duration `key:"drain_timeout" help:"how long sessions may continue after the first stop signal; 0 = close them at once"`
}

// Listen is where publishers, viewers and peers come in.
type Listen struct {
	// Bind is empty when only TCP or Unix listeners are configured. Port 0
	// takes a free port.
	Bind    config.HostPort `key:"bind" flag:"listen" help:"UDP address for QUIC and WebTransport; not opened by default if tcp or unix is configured"`
	Version []Version       `key:"version" help:"protocol versions offered to QUIC, WebTransport and WebSocket clients; empty = all finished ones"`
	Timeout time.Duration   `key:"timeout" help:"time limit for the transport handshake, for MoQ SETUP, and for reading an HTTP/1 request; 0 = none"`
	TCP     ListenTCP       `key:"tcp"`
	Unix    ListenUnix      `key:"unix"`
	TLS     ListenTLS       `key:"tls" reload:"live"`
}

// ListenTCP are the qmux listeners over TCP.
type ListenTCP struct {
	Bind config.HostPort `key:"bind" help:"TCP address for sessions in plain text; logs a warning unless it is on loopback"`
	TLS  config.HostPort `key:"tls" help:"TCP address for sessions over TLS (tls:// URLs), with the certificates of listen.tls; true = TLS on listen.tcp.bind"`
}

// ListenUnix is the plaintext qmux listener over a Unix socket.
type ListenUnix struct {
	Bind  string    `key:"bind" help:"path of the Unix socket, created with mode 0666; an old socket there is replaced"`
	Allow UnixAllow `key:"allow"`
}

// UnixAllow narrows who may connect over the Unix socket, before SETUP is
// read. All non-empty lists must match; an empty one matches everybody.
type UnixAllow struct {
	UID []uint32 `key:"uid" help:"user ids that may connect; empty = any"`
	GID []uint32 `key:"gid" help:"group ids that may connect; empty = any"`
	PID []int32  `key:"pid" help:"process ids that may connect; empty = any"`
}

// ListenTLS is the server side of TLS for QUIC and WebTransport.
type ListenTLS struct {
	// Cert and Key are paired by position. The first certificate also serves
	// clients that name no host we know.
	Cert     []string `key:"cert" help:"PEM files of certificate chains, in the same order as key; reloaded when they change"`
	Key      []string `key:"key" help:"PEM files of private keys"`
	ACME     []string `key:"acme" help:"host names to get certificates for from the authority of [acme]; HTTPS without a certificate of its own shows them, too"`
	Generate []string `key:"generate" help:"host names for a self-signed certificate, which is renewed before its 14 days are over"`
	// Root verifies client certificates, which stay optional. A verified
	// client is a peer. Without an entry in Scopes it has full access below
	// the path that it dials; with one, to what of its patterns lies there.
	Root   []string `key:"root" help:"PEM files of the CAs for client certificates, which are optional"`
	Scopes Scopes   `key:"scopes" flag:"-" help:"patterns, from the root of the relay, that a client certificate may publish and subscribe to, by the certificate's name; one without an entry may access everything below the path that it dials"`
}

// Connect is how the relay dials: peers, auth server, peer lists.
type Connect struct {
	// URL exists for configurations shared with clients.
	URL             string          `key:"url" flag:"connect" secret:"url" help:"not used by the relay itself"`
	Bind            config.HostPort `key:"bind" help:"local UDP address to dial from; with a fixed port, only one link can be up"`
	Race            time.Duration   `key:"race" help:"how long to wait for one address of a host before trying the next as well; 0 = try all at once"`
	ResolutionDelay time.Duration   `key:"resolution_delay" help:"how long to wait for IPv6 addresses before starting with IPv4"`
	Timeout         time.Duration   `key:"timeout" help:"time limit for connecting, handshake included; 0 = none"`
	Version         []Version       `key:"version" help:"protocol versions offered when dialling, moq-lite-07 only if it is alone; empty = all other finished ones"`
	Once            bool            `key:"once" inert:"connect.once has no effect: links between relays are always redialled" help:"no effect: links between relays are always redialled"`
	TLS             ConnectTLS      `key:"tls" reload:"live"`
	Backoff         Backoff         `key:"backoff" inert:"connect.backoff has no effect: links between relays are dialled again after 1 s to 10 s"`
	Goaway          Goaway          `key:"goaway"`
	WebSocket       WebSocket       `key:"websocket"`
}

// ConnectTLS is the client side of TLS.
type ConnectTLS struct {
	Root []string `key:"root" help:"PEM files of CAs to trust; reloaded when they change"`
	// SystemRoots nil means true exactly when Root is empty.
	SystemRoots *bool    `key:"system_roots" help:"trust the system's CAs; default: only if no root is given"`
	Fingerprint []string `key:"fingerprint" help:"SHA-256 of the server certificates to trust, in hex; replaces verification by CAs"`
	Cert        string   `key:"cert" help:"PEM file of the client certificate chain"`
	Key         string   `key:"key" help:"PEM file of the client's private key"`
	Insecure    bool     `key:"insecure" help:"DANGER: accept any server certificate"`
	HostName    string   `key:"host_name" help:"server name to send and verify in place of the URL's host"`
}

// Backoff is the wait between dials of one server.
type Backoff struct {
	// Initial below 50ms counts as 50ms.
	Initial    time.Duration `key:"initial" flag:"backoff-initial" help:"wait before the first retry, at least 50ms"`
	Multiplier uint32        `key:"multiplier" flag:"backoff-multiplier" help:"factor by which each further wait grows"`
	Max        time.Duration `key:"max" flag:"backoff-max" help:"longest wait"`
	Timeout    time.Duration `key:"timeout" flag:"backoff-timeout" help:"give up when retries have failed for this long; 0 = never"`
}

// Goaway is what to do when the server asks us to leave.
type Goaway struct {
	Redirect Redirect      `key:"redirect" flag:"goaway-redirect" help:"where a server that shuts down may redirect this relay"`
	Handover time.Duration `key:"handover" flag:"goaway-handover" help:"how long the old session may continue beside its replacement"`
}

// WebSocket is the fallback of a dial whose QUIC does not get through.
type WebSocket struct {
	Enabled bool          `key:"enabled" help:"fall back to a WebSocket where QUIC does not get through"`
	Delay   time.Duration `key:"delay" help:"how long to wait for QUIC before trying a WebSocket as well; at least 1s for a peer that QUIC has reached before"`
}

// QUIC holds for both directions.
type QUIC struct {
	MaxStreams    uint64        `key:"max_streams" help:"streams of each kind that one connection may have open; each group takes one, and cluster peers get more"`
	GSO           bool          `key:"gso" help:"let the kernel split large writes into packets (GSO); turn it off if a network card corrupts them"`
	FastPath      bool          `key:"fast_path" help:"send stream data and handle acknowledgements on a short path that saves CPU time; turn it off to rule it out as the cause of a fault"`
	Sockets       uint64        `key:"sockets" help:"UDP sockets that share listen.bind and the work of receiving, on Linux; 0 = one for every 2 usable cores, at most 32"`
	IdleTimeout   time.Duration `key:"idle_timeout" help:"close a silent connection after this long; 0 = never"`
	KeepAlive     time.Duration `key:"keep_alive" help:"ping interval of an idle connection; the default is lower if idle_timeout is; 0 = off"`
	MTUDiscovery  bool          `key:"mtu_discovery" help:"use packets larger than 1200 bytes where the path allows it; off by default in programs that were not built with make, which cannot return to small packets"`
	Congestion    Congestion    `key:"congestion_control" help:"what congestion control reacts to: longer round trips (delay) or lost packets (loss); programs that were not built with make always use loss"`
	ReceiveWindow config.Bytes  `key:"receive_window" help:"flow control: bytes that a peer may send on all streams of a connection before this relay has read them"`
	// The zero values leave the choice to the QUIC library.
	StreamReceiveWindow config.Bytes `key:"stream_receive_window" help:"the same for one stream; 0 = the default of quic-go"`
	SendWindow          config.Bytes `key:"send_window" inert:"quic.send_window has no effect: see limits.queue_per_session" help:"no effect: see limits.queue_per_session"`
	QLog                string       `key:"qlog" help:"existing directory for qlog traces, one file per connection; empty = none"`
}

// Auth says who may do what. At least one way must be configured, unless
// client certificates are accepted.
type Auth struct {
	Key    string `key:"key" secret:"url" help:"file or URL of the JWK, or set of them, that verifies tokens"`
	KeyDir string `key:"key_dir" secret:"url" help:"directory or URL of keys; a token's kid names the file KID.jwk"`
	// Public keeps both dialects as written: patterns such as "anon/**", and
	// released prefixes such as "anon" or "" for everything.
	Public          Rules `key:"public" help:"patterns that everybody may publish and subscribe to, such as \"anon/**\""`
	PublicSubscribe Rules `key:"public_subscribe" help:"patterns that everybody may subscribe to"`
	PublicPublish   Rules `key:"public_publish" help:"patterns that everybody may publish"`
	// URL is that of a service in the sense of moq-relay from 0.15 on, see package auth.
	URL        string   `key:"url" secret:"url" help:"URL of a service that decides about each session when it comes and while it lasts: https://, http:// on this machine, or unix:///PATH; cannot be combined with keys, public rules and auth_api"`
	API        string   `key:"auth_api" flag:"auth-api" secret:"url" help:"URL to ask what each connection may do; cannot be combined with keys and public rules"`
	Domains    []string `key:"domains" flag:"auth-domain" help:"host names under which each subdomain has its own root: b.a.HOST/x becomes a/b/x"`
	MTLSTier   string   `key:"mtls_tier" help:"tier label in metrics for clients with a certificate, unless something else names one"`
	RequireExp bool     `key:"require_exp" help:"refuse tokens that never expire"`
	Prefixes   bool     `key:"prefixes" help:"let a path without a wildcard in tokens, scopes of keys, grants of auth.url and public rules include everything below it, as in moq-relay 0.22; this widens rights, but not those of a control API's tokens"`
	// ScopeFile is written by the agent of a control API. It stands beside the others:
	// a token whose kid it names is judged by it alone.
	ScopeFile string `key:"scope_file" help:"file of accounts, signing keys and closed tokens that the agent of a control API writes; reloaded when it changes"`
}

// Web is the public HTTP side: endpoints and WebSocket.
type Web struct {
	HTTP  WebHTTP  `key:"http"`
	HTTPS WebHTTPS `key:"https"`
	WS    bool     `key:"ws" help:"accept WebSocket sessions on every path without an endpoint of its own"`
	Page  bool     `key:"page" reload:"live" help:"show browsers that open the relay's address what is live, as far as they may watch it"`
	// Ingest is only shown: the relay connects to none of them.
	Ingest []string `key:"ingest" reload:"live" help:"public addresses of moqmesh-ingest, such as rtmp://ingest.example.com/live, from which that page makes lines for OBS and ffmpeg"`

	TrustedProxies []AddressRange `key:"trusted_proxies" reload:"live" help:"addresses or CIDR ranges of HTTP proxies whose X-Forwarded-For header names the client"`
}

// WebHTTP is the plain listener.
type WebHTTP struct {
	Listen config.HostPort `key:"listen" help:"TCP address for plain HTTP; empty = off"`
}

// WebHTTPS is the TLS listener.
type WebHTTPS struct {
	Listen config.HostPort `key:"listen" help:"TCP address for HTTPS; without cert and key it shows the certificates of listen.tls; empty = off"`
	Cert   []string        `key:"cert" reload:"live" help:"PEM files of certificate chains, in the same order as key; reloaded when they change"`
	Key    []string        `key:"key" reload:"live" help:"PEM files of private keys"`
	Root   []string        `key:"root" reload:"live" help:"PEM files of the CAs for client certificates, which are optional"`
}

// Internal is the operator's listener. It asks for no credential.
type Internal struct {
	Listen config.HostPort `key:"listen" help:"TCP address for /metrics, /nodes and /sessions; keep it on loopback or a private network; empty = off"`
}

// Admin is the port for the agent beside the relay.
type Admin struct {
	Listen  config.HostPort `key:"listen" help:"TCP address for the agent of a control API; on loopback only, unless cert is set; empty = off"`
	KeyFile string          `key:"key_file" help:"file whose first line is the key that the agent must present, at least 16 characters; reloaded when it changes"`
	Cert    string          `key:"cert" help:"PEM file of a certificate chain, to serve HTTPS; reloaded when it changes"`
	Key     string          `key:"key" help:"PEM file of its private key"`
}

// SessionLog is the log of what each session came to.
type SessionLog struct {
	File      string       `key:"file" help:"log that gets a line of JSON when a session ends; empty = none"`
	MaxSize   config.Bytes `key:"max_size" help:"size at which the log is renamed to FILE.1 and a new one begins; at least 64KiB"`
	Keep      int          `key:"keep" help:"how many full logs to keep"`
	Addresses bool         `key:"addresses" help:"include the IP addresses of clients"`
}

// Cache bounds what is kept of the past. The newest group of a live track is
// always kept.
type Cache struct {
	Capacity config.Amount `key:"capacity" help:"size of the cache in bytes, or as a share of the memory; it always leaves room for sessions and garbage; unset = as much as fits"`
	Headroom config.Amount `key:"headroom" help:"memory to keep free: the cache shrinks when less is available; unset = off"`
	Duration time.Duration `key:"duration" help:"how long groups are kept at most; 0 = as the track says"`
}

// Limits bound what one session, one address and all together may take. A
// refusal is counted by its reason. Peers are exempt from the counts.
type Limits struct {
	Sessions                  uint64       `key:"sessions" help:"open sessions, not counting cluster peers; 0 = no limit"`
	SessionsPerAddress        uint64       `key:"sessions_per_address" help:"open sessions from one IP address, not counting cluster peers; 0 = no limit"`
	Subscriptions             uint64       `key:"subscriptions" help:"subscriptions of all sessions together, not counting cluster peers; 0 = no limit"`
	SubscriptionsPerSession   uint64       `key:"subscriptions_per_session" help:"subscriptions of one session, unless it is a cluster peer; 0 = no limit"`
	AnnouncementsPerSession   uint64       `key:"announcements_per_session" help:"broadcasts that one session may announce, unless it is a cluster peer; 0 = no limit"`
	BandwidthPerSession       config.Rate  `key:"bandwidth_per_session" help:"bits per second sent to one session, unless it is a cluster peer; 0 = no limit"`
	OpenGroupsPerSubscription uint64       `key:"open_groups_per_subscription" help:"groups that are being sent to one subscriber at a time; beyond it the oldest is reset; at least 1"`
	QueuePerSession           config.Bytes `key:"queue_per_session" help:"bytes that may wait to be sent to one session; beyond it the oldest groups are reset; at least 64KiB"`
}

// Admission keeps a relay from taking more viewers than it can serve. Those that it has
// stay; publishers and relays always come in.
type Admission struct {
	Enabled bool `key:"enabled" flag:"admission" help:"refuse new viewers while the relay is too busy; current ones stay"`
	// Busy and Clear are shares of the CPUs that the relay may use.
	Busy        float64       `key:"busy" help:"CPU usage, from 0 to 1, above which the relay is too busy"`
	BusyFor     time.Duration `key:"busy_for" help:"how long usage must stay above busy before viewers are refused"`
	Clear       float64       `key:"clear" help:"CPU usage below which it accepts viewers again; the default is lower if busy is"`
	ClearFor    time.Duration `key:"clear_for" help:"how long usage must stay below clear before viewers are accepted"`
	RetryMS     uint64        `key:"retry_ms" help:"when refused viewers are told to try again, in milliseconds"`
	MaxSendMbps uint64        `key:"max_send_mbps" help:"megabits per second sent to all sessions above which the relay is too busy; 0 = no limit"`
	Handshakes  uint64        `key:"handshakes" help:"TLS handshakes per second, on all public listeners together, while viewers are refused; further clients are turned away; 0 = no limit"`
}

// Stats is kept so that files of the Rust relay load. Only Node has an effect.
type Stats struct {
	Enabled  bool          `key:"enabled" help:"no effect"`
	Prefix   string        `key:"prefix" help:"no effect"`
	Interval uint64        `key:"interval" help:"no effect; seconds"`
	Node     string        `key:"node" inert:"-" help:"this relay's name in questions to auth.url; default: cluster.node"`
	Depth    uint32        `key:"depth" help:"no effect"`
	Linger   time.Duration `key:"linger" help:"no effect"`
}

// Default is the configuration when no source says anything.
func Default() Relay {
	return Relay{
		Listen: Listen{Bind: "[::]:443", Timeout: 10 * time.Second},
		Connect: Connect{
			Bind: "[::]:0", Race: 250 * time.Millisecond, ResolutionDelay: 50 * time.Millisecond, Timeout: 30 * time.Second,
			Backoff:   Backoff{Initial: time.Second, Multiplier: 2, Max: 5 * time.Second, Timeout: 10 * time.Second},
			Goaway:    Goaway{Redirect: "same-host", Handover: 10 * time.Second},
			WebSocket: WebSocket{Enabled: true, Delay: 200 * time.Millisecond},
		},
		QUIC: QUIC{
			MaxStreams: 10000, GSO: true, FastPath: true, MTUDiscovery: !quicbuild.Unmodified(), IdleTimeout: 10 * time.Second, KeepAlive: 3 * time.Second,
			Congestion: "delay", ReceiveWindow: 64 << 20,
		},
		Cluster: Cluster{MaxHops: 32, Probes: true, DNS: ClusterDNS{Interval: 5 * time.Second}},
		Web:     Web{WS: true, Page: true}, SessionLog: SessionLog{MaxSize: 64 << 20, Keep: 5},
		Limits: Limits{
			Subscriptions: 1_000_000, SubscriptionsPerSession: 1000, AnnouncementsPerSession: 1000,
			OpenGroupsPerSubscription: 64, QueuePerSession: 8 << 20,
		},
		Admission: Admission{
			Enabled: true, Busy: 0.85, BusyFor: 2 * time.Second, Clear: 0.70, ClearFor: 10 * time.Second,
			RetryMS: 2000, Handshakes: 200,
		},
		ACME:         certs.DefaultAuthority,
		Log:          logging.Default,
		Stats:        Stats{Prefix: ".stats", Interval: 1, Linger: 5 * time.Minute},
		DrainTimeout: 10 * time.Second,
	}
}
