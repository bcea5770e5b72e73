// Package client publishes to relays and subscribes there. A program that publishes a broadcast calls [Publish], one
// that reads a track ranges over [Subscribe]; both keep their session up:
//
//	alice, err := client.Publish(ctx, "https://relay.example/room", "alice", nil)
//	fmt.Fprint(alice.Track("chat"), "hello")
//	err = alice.Close()
//
//	for frame, err := range client.Subscribe(ctx, "https://relay.example/room", "alice", "chat", nil) { … }
//
// Each frame that is younger than [Options.MaxAge] arrives once and in order, and [Frame.Gap] says what does not. To read
// several tracks over one session, call [Connect].
//
// The URL can carry a token as ?jwt=. It begins with http:// if the relay generates its own certificate. With further
// relays in [Options], both go on when one of them dies. With [Options.Renew] they outlast their token.
//
// Programs that need more control have a session of their own: [Dial] opens one, and [Run] keeps one open. It
// announces the broadcasts of its [moq.Origin] to the relay, and adds those of the relay to the origin. To publish, add
// broadcasts to the origin ([moq.Origin.Publish]). To view, wait for them ([moq.Origin.Watch]) and subscribe to their
// tracks. Programs that publish this way should call [Client.Shutdown] before they exit. [Relays] keeps sessions with
// several relays, and a [Follower] a reader's place across them.
package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/renewal"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/session/moqlite"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/transport/websocket"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// Config configures a client.
type Config struct {
	// Dial configures the connection. Its ALPNs are set from Versions.
	Dial transport.DialConfig
	// Versions are offered in this order. None = [protocol.Finished].
	Versions protocol.Versions
	// Origin has what we publish, and receives what the server announces.
	Origin *moq.Origin
	// Role restricts the session to publishing or subscribing; zero = both.
	Role lite.Role
	// Expect lists broadcasts that we know of and that the server may be unable to announce: hidden ones, and all of a
	// server that never announces.
	Expect []string
	// Cost is the price that we declare for pulling from us; absent = 1.
	Cost lite.Optional
	// LinkCost is our price for pulling from the server. If it is absent, the server's own price
	// applies, or 1.
	LinkCost lite.Optional
	// Capacity is how much we can pull from the server, in bit/s; 0 = no limit.
	Capacity uint64
	// Upstream: the server is told only what is published here, and nothing that other relays forward.
	Upstream bool
	// ServerID identifies the server if its protocol has no hop ids; 0 = random.
	ServerID uint64
	// Limits limit the server; zero = defaults, but a million Announcements, as a relay announces
	// those of all its publishers. If OpenGroups is zero, Patient is set.
	Limits session.Limits
	// Link: the server is a trusted relay. It may open as many streams as Limits need, even if Dial allows fewer.
	Link bool
	// Subscriptions limits those that the servers of several clients have together; nil = no such limit.
	Subscriptions *session.Slots
	// Counters can be shared; nil = none.
	Counters *session.Counters
	// Log is for the session; nil discards everything.
	Log *slog.Logger
	// OnGoaway is called when the server asks us to leave.
	OnGoaway func(uri string)
	// OnPayload is that of [session.Config].
	OnPayload func(broadcast string, bytes int)
	// OnSent is that of [session.Config].
	OnSent func(broadcast string, bytes int)
	// OnAnnounce is that of [session.Config].
	OnAnnounce func()
	// Credentials is called for each attempt, so that renewed ones are used from the next session on. The token is for a
	// URL that has none, and trust replaces Dial.TLS unless it is nil. Credentials can be nil.
	Credentials func() (token string, trust *tls.Config)
	// Renew is that of [Options]. It applies to [Run] and [Relays], and takes precedence over the token of Credentials.
	Renew func(ctx context.Context, current string) (string, error)

	// Initial, Multiplier, Max and GiveUp control retries in Run: the first wait, its growth, the
	// longest wait, and how long Run keeps trying. Zero: 1 s, 2, 5 s, forever.
	Initial    time.Duration
	Multiplier float64
	Max        time.Duration
	GiveUp     time.Duration

	// FailUntrusted ends Run if the first certificate is not trusted: waiting does not fix a wrong setting.
	FailUntrusted bool
	// Once ends [Run] after its first attempt. [NewRelays] then takes only one URL.
	Once bool
	// RetryRefused keeps [Relays.Run] going when all relays refuse us: a new token or key may be on its way.
	RetryRefused bool
	// ExpireCache makes [Relays.Run] drop the groups in the cache of Origin that nobody reads any more.
	ExpireCache bool
	// RequiredPath is that of [session.Config].
	RequiredPath *string

	tokens *tokenKeeper // for Renew; shared by all sessions of a client
}

func (c Config) withDefaults() Config {
	if len(c.Versions.Lite)+len(c.Versions.Moqt) == 0 {
		c.Versions = protocol.Finished
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	c.Limits.Announcements = cmp.Or(c.Limits.Announcements, 1_000_000)
	c.Limits.Patient = c.Limits.Patient || c.Limits.OpenGroups == 0
	c.Initial = cmp.Or(c.Initial, time.Second)
	c.Multiplier = cmp.Or(c.Multiplier, 2)
	c.Max = cmp.Or(c.Max, 5*time.Second)
	c.Dial.ALPNs = c.Versions.ALPNs()
	return c
}

// dial connects to url with the current credentials. token replaces that of the URL, unless it is "".
func (c Config) dial(ctx context.Context, url, token string) (*transport.Dialled, error) {
	if c.Credentials == nil && token == tokenIn(url) {
		return transport.Dial(ctx, url, c.Dial)
	}
	u, err := transport.ParseURL(url)
	if err != nil {
		return nil, err
	}
	query := u.Query()
	if c.Credentials != nil {
		own, trust := c.Credentials()
		c.Dial.TLS = cmp.Or(trust, c.Dial.TLS)
		if token == "" && !query.Has("jwt") {
			token = own
		}
	}
	if token != "" && token != query.Get("jwt") {
		query.Set("jwt", token)
		u.RawQuery = query.Encode()
	}
	return transport.Dial(ctx, u.String(), c.Dial)
}

// Client is a session with a server. Run serves it. Shutdown ends it once everything published has
// arrived.
type Client struct {
	session.Engine
	// Transport is "quic", "webtransport" or "websocket".
	Transport string

	url     string
	access  session.Access
	paths   []string // of Config.Expect
	run     func(context.Context) error
	leaving atomic.Bool // Shutdown was called

	presentToken renewal.Present
	announced    atomic.Bool            // the server has been told of a broadcast
	successor    atomic.Pointer[Client] // the session that is taking over from this one; nil = none
}

// Dial connects to url. The caller runs the client.
func Dial(ctx context.Context, url string, cfg Config) (*Client, error) {
	return dialWith(ctx, url, tokenIn(url), cfg)
}

// dialWith is Dial with a token in place of the URL's.
func dialWith(ctx context.Context, url, token string, cfg Config) (*Client, error) {
	cfg = cfg.withDefaults()
	d, err := cfg.dial(ctx, url, token)
	if err != nil {
		return nil, err
	}
	c := &Client{Transport: d.Transport, url: url, paths: cfg.Expect, run: d.Run}
	c.Engine, err = session.Open(ctx, d.Conn, d.ALPN, cfg.Versions, session.Config{
		Setup: lite.Setup{
			Path: d.Path, Role: cfg.Role, Cost: cfg.Cost, Hop: cfg.Origin.ID(), Probe: lite.ProbeReport,
			Metrics: cfg.Origin.IsRelay(), Objects: cfg.Origin.IsRelay(), Details: true,
		},
		Tracks: cfg.Origin.IsRelay(), Ranges: cfg.Origin.IsRelay(),
		AssignedID: cfg.ServerID, LinkCost: cfg.LinkCost, Capacity: cfg.Capacity, Upstream: cfg.Upstream,
		Limits: cfg.Limits, Counters: cfg.Counters, Log: cfg.Log, OnGoaway: cfg.OnGoaway, OnPayload: cfg.OnPayload, OnSent: cfg.OnSent,
		RequiredPath: cfg.RequiredPath,
		IsLink:       func() bool { return cfg.Link },
		OnAnnounce: func() {
			c.announced.Store(true)
			if cfg.OnAnnounce != nil {
				cfg.OnAnnounce()
			}
		},
		OnOpen: func(present renewal.Present) { c.presentToken = present },
	})
	if err != nil {
		d.Conn.Close(session.CodeVersion, "")
		if c.run != nil {
			c.run(ctx)
		}
		return nil, fmt.Errorf("handshake: %w", err)
	}
	c.access = session.Access{
		Origin: cfg.Origin, Peer: cfg.Role != lite.RoleSubscriber, Watched: cfg.Role == lite.RoleSubscriber,
		NoPublish:     cfg.Role == lite.RolePublisher,
		NoSubscribe:   cfg.Role == lite.RoleSubscriber,
		Subscriptions: cfg.Subscriptions,
	}
	return c, nil
}

// URL is the one that was dialled. It may hold a token.
func (c *Client) URL() string { return c.url }

// Version is the version of moq-lite that the session uses; zero for MoQ Transport.
func (c *Client) Version() lite.Version {
	if s, ok := c.Engine.(*moqlite.Session); ok {
		return s.Version()
	}
	return 0
}

// Run serves the session until it ends or ctx does, and returns the reason.
func (c *Client) Run(ctx context.Context) error {
	var keeping sync.WaitGroup
	defer keeping.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	keeping.Go(func() { session.Keep(ctx, c.access.Origin) }) // viewers need it too: some routes are delayed
	defer c.expect(c.paths)()
	err := c.Engine.Run(ctx, c.access)
	if c.run != nil {
		c.run(ctx)
	}
	return err
}

// stable is how long a session must have lived to reset the wait between attempts.
const stable = 10 * time.Second

// Run keeps a session to url open until ctx ends, with a random wait between attempts, or the one
// that a full relay asks for. up is called for each new session; it can be nil. Run returns the cause of ctx, or nil after
// [Client.Shutdown]. It returns the last error if the server refuses us, if the same violation ends
// every session, or after GiveUp. A session whose grant expires is opened again, unless its token has expired too and
// there is no other.
func Run(ctx context.Context, url string, cfg Config, up func(*Client)) error {
	cfg = cfg.withDefaults().withTokens(url)
	wait, failing, first := cfg.Initial, time.Now(), cfg.Dial
	var violated violations
	var last *Client
	for {
		began := time.Now()
		err := stay(ctx, url, cfg, func(c *Client) {
			last, failing = c, time.Time{}
			cfg.Dial = first.Again(c.Transport)
			if up != nil {
				up(c)
			}
		})
		switch {
		case last != nil && last.leaving.Load():
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case cfg.Once, Refused(err), violated.final(err, time.Since(began)), cfg.FailUntrusted && last == nil && untrusted(err):
			return err
		case failing.IsZero():
			failing = time.Now()
		case cfg.GiveUp > 0 && time.Since(failing) >= cfg.GiveUp:
			return err
		}
		if time.Since(began) >= stable || drained(err) {
			wait = cfg.Initial
		}
		pause := retryWait(err, wait)
		cfg.Log.Warn("session ended; will retry", "err", err, "wait", pause.Round(time.Millisecond))
		if err := timing.Sleep(ctx, pause); err != nil {
			return err
		}
		wait = min(time.Duration(float64(wait)*cfg.Multiplier), cfg.Max)
	}
}

// drained reports whether a relay has closed a session because it is stopping on purpose, which is no reason to wait longer.
func drained(err error) bool {
	closed, ok := errors.AsType[*session.CloseError](err)
	return ok && closed.Remote && closed.Code == session.CodeGoawayTimeout
}

// minRetry is the shortest wait that a full relay can ask for.
const minRetry = 100 * time.Millisecond

// retryWait returns how long to wait after err: as long as a full relay has asked for and up to a tenth
// more, hardly at all after a grant has expired, or else up to usual.
func retryWait(err error, usual time.Duration) time.Duration {
	if expiry, ok := errors.AsType[*expiryError](err); ok && expiry.lived >= time.Second {
		return backoff.Jitter(minRetry)
	}
	told, full := transport.RetryAfter(err)
	if !full {
		return backoff.Jitter(usual)
	}
	told = max(told, minRetry)
	return told + rand.N(told/10)
}

// refusals are session codes that mean that the server does not accept us.
var refusals = []session.SessionCode{
	session.CodeUnauthorized, session.CodeVersion,
	session.CodeKeyValue, 9, 20, // relays before 0.17: unauthorized, version, invalid role
}

// notYet is the reason of a moqmesh relay if a token is not valid yet.
const notYet = "token-not-yet"

// Refused reports whether the server does not accept us, so that trying again is useless.
func Refused(err error) bool {
	var (
		closed       *session.CloseError
		webTransport *transport.StatusError
		webSocket    *websocket.StatusError
	)
	switch {
	case errors.As(err, &closed):
		return closed.Remote && slices.Contains(refusals, closed.Code) && closed.Reason != notYet
	case errors.As(err, &webTransport) && unauthorized(webTransport.Status), transport.RefusedTLS(err):
		return true
	}
	return errors.As(err, &webSocket) && unauthorized(webSocket.Status) && webSocket.Reason != notYet
}

// violations counts sessions that the server closed for the same violation.
type violations struct {
	reason string
	times  int // in a row
}

// maxViolations is how often a server can close a session immediately for the same violation until
// we stop trying, as we will not behave differently.
const maxViolations = 3

// final reports whether to stop trying after a session that ended with err.
func (v *violations) final(err error, lived time.Duration) bool {
	var closed *session.CloseError
	if !errors.As(err, &closed) || !closed.Remote || closed.Code != session.CodeProtocolViolation || lived >= stable {
		*v = violations{}
		return false
	}
	if closed.Reason != v.reason {
		*v = violations{reason: closed.Reason}
	}
	v.times++
	return v.times >= maxViolations
}

func untrusted(err error) bool {
	_, ok := errors.AsType[*tls.CertificateVerificationError](err)
	return ok
}

func unauthorized(status int) bool {
	return status == http.StatusUnauthorized || status == http.StatusForbidden
}
