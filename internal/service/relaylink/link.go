// Package relaylink keeps a service connected to its relays.
//
// The archive and the HLS server read broadcasts for others. They join as members of the cluster, so relays give them no
// seat, never refuse them as viewers, and bill their traffic to no account.
package relaylink

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// maxRequests is how many subscriptions, and how many fetches, a relay can have open here. It asks for all of its viewers, so
// the limits for one client do not fit; relays allow each other as many.
const maxRequests = 100_000

// maxAnnouncements is how many paths a relay can announce here. One broadcast has several: its replays, and what is published
// beside it. Relays allow each other as many.
const maxAnnouncements = 1_000_000

// Options say what a service does at its relays.
type Options struct {
	// Publishes: it announces broadcasts, and is connected to all relays at once. Otherwise it is connected to one at a time.
	Publishes bool
	// CacheBytes limits the memory for old groups, and CacheCeiling that for all, which accounts share; 0 = no limit.
	CacheBytes, CacheCeiling int64
	// CacheFull is called with each account that loses groups at the ceiling; nil = nobody is told. It must not block.
	CacheFull func(account string)
	Log       *slog.Logger
}

// Link is the sessions of a service with its relays.
type Link struct {
	// Origin has the broadcasts of the relays, and takes those to publish.
	Origin *moq.Origin

	cfg    Config
	opts   Options
	trust  *certs.Client
	token  atomic.Pointer[string] // the last one that was read
	relays *client.Relays

	dropped  atomic.Uint64
	warnings throttle.Lines
}

// New reads the files of a valid configuration. It dials nothing yet.
func New(ctx context.Context, cfg Config, opts Options) (*Link, error) {
	token, err := cfg.token()
	if err != nil {
		return nil, fmt.Errorf("connect.token_file: %w", err)
	}
	if token != "" && !claimsCluster(token) && cfg.TLS.Cert == "" {
		opts.Log.Warn("the token is not that of a member of the cluster: relays may treat us as a viewer, and ignore replays and renditions",
			"file", cfg.TokenFile, "cure", "sign one with 'moqmesh token sign --cluster'")
	}
	settings := cfg.TLS.client()
	settings.Log = opts.Log
	trust, err := certs.NewClient(settings)
	if err == nil {
		err = trust.Load(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("connect.tls: %w", err)
	}
	cache := moq.NewCache(opts.CacheBytes)
	l := &Link{Origin: moq.NewOrigin(session.RandomID(), cache), cfg: cfg, opts: opts, trust: trust, warnings: throttle.Lines{Every: time.Minute}}
	if opts.CacheCeiling > 0 {
		cache.Share(opts.CacheCeiling, share.Account, l.noteDropped)
	}
	// Upstream keeps relays from routing each other's broadcasts through us. The short waits are for publishers' caches,
	// which have what we missed for only 30 s. Link grants a stream for each open group, where TCP would allow 100.
	sessions := client.Config{
		Origin: l.Origin, Upstream: true, Link: true, Log: opts.Log, Initial: 250 * time.Millisecond, Max: 2 * time.Second,
		Credentials: l.dialWith, RetryRefused: true, ExpireCache: true,
		Limits: session.Limits{Subscriptions: maxRequests, Requests: maxRequests, Opening: maxRequests / 10, Announcements: maxAnnouncements},
	}
	if !opts.Publishes {
		sessions.Role = lite.RoleSubscriber
	}
	l.token.Store(&token)
	l.relays, err = client.NewRelays(cfg.URLs, sessions)
	return l, err
}

// dialWith returns what the files hold now. While the token's file cannot be read, the last token stays in use.
func (l *Link) dialWith() (string, *tls.Config) {
	token, err := l.cfg.token()
	if err == nil {
		l.token.Store(&token)
	} else if _, ok := l.warnings.Allow(time.Now(), "token", ""); ok {
		l.opts.Log.Warn("token not read; keeping the last one", "key", "connect.token_file", "err", err)
	}
	return *l.token.Load(), l.trust.TLS()
}

// Dropped is the number of groups that accounts have lost at the ceiling of the cache.
func (l *Link) Dropped() uint64 { return l.dropped.Load() }

func (l *Link) noteDropped(account string, groups int) {
	l.dropped.Add(uint64(groups))
	if l.opts.CacheFull != nil {
		l.opts.CacheFull(account)
	}
	if skipped, ok := l.warnings.Allow(time.Now(), "", ""); ok {
		l.opts.Log.Warn("the cache is full: dropping groups of the account with the most", "scope", account,
			"cure", "give the program more memory", "repeats", skipped)
	}
}

// Run keeps the sessions up until ctx ends. Relays that refuse us are asked again, since a new token or key may be on its way.
func (l *Link) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { _ = l.trust.Run(ctx) }) // until ctx ends
	_ = l.relays.Run(ctx, nil)               // likewise
}

// Sessions is the number of relays that are connected.
func (l *Link) Sessions() int { return len(l.relays.Sessions()) }

// Ready returns nil while a relay is connected.
func (l *Link) Ready() error {
	if l.Sessions() == 0 {
		return errors.New("no relay is connected")
	}
	return nil
}

// Credentials lists the tokens and the client certificate for an [expiry.Watch].
func (l *Link) Credentials() []expiry.Credential {
	return append(l.cfg.Tokens(), expiry.ClientCertificate(l.trust)...)
}
