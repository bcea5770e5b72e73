// Package relaylink keeps a service connected to its relays.
//
// The archive and the HLS server read broadcasts for others. They join as members of the cluster, so relays give them no
// seat, never refuse them as viewers, and bill their traffic to no account.
package relaylink

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// maxRequests is how many subscriptions, and how many fetches, a relay can have open here. It asks for all of its viewers, so
// the limits for one client do not fit; relays allow each other as many.
const maxRequests = 100_000

// Options say what a service does at its relays.
type Options struct {
	// Publishes: it announces broadcasts, and is connected to all relays at once. Otherwise it is connected to one at a time.
	Publishes bool
	// CacheBytes limits the memory for old groups, and CacheCeiling that for all, which accounts share; 0 = no limit.
	CacheBytes, CacheCeiling int64
	Log                      *slog.Logger
}

// Link is the sessions of a service with its relays.
type Link struct {
	// Origin has the broadcasts of the relays, and takes those to publish.
	Origin *moq.Origin

	cfg    Config
	opts   Options
	trust  *certs.Client
	relays atomic.Pointer[client.Relays]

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
		opts.Log.Warn("the token is not that of a member of the cluster: relays may treat us as a viewer, and ignore replays",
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
	return l, nil
}

// Dropped is the number of groups that accounts have lost at the ceiling of the cache.
func (l *Link) Dropped() uint64 { return l.dropped.Load() }

func (l *Link) noteDropped(account string, groups int) {
	l.dropped.Add(uint64(groups))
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
	work.Go(func() {
		for now := range timing.Ticks(ctx, time.Second) {
			l.Origin.Cache().Advance(now)
		}
	})
	const longestWait = 30 * time.Second
	for failures := 1; ; failures++ {
		began := time.Now()
		err := l.connect(ctx)
		if ctx.Err() != nil {
			return
		}
		if time.Since(began) > longestWait {
			failures = 1
		}
		wait := backoff.After(failures, time.Second, longestWait)
		l.opts.Log.Warn("relays refuse; will retry", "err", err, "wait", wait, "cure", "check connect.token_file and connect.tls")
		_ = timing.Sleep(ctx, wait) // the next round looks at ctx
	}
}

// connect runs sessions with the token that the file has now, until all relays refuse it.
func (l *Link) connect(ctx context.Context) error {
	addresses, err := l.cfg.addresses()
	if err != nil {
		return err
	}
	// Upstream keeps relays from routing each other's broadcasts through us. The short waits are for publishers' caches,
	// which have what we missed for only 30 s.
	cfg := client.Config{Origin: l.Origin, Role: lite.RoleSubscriber, Upstream: true, Log: l.opts.Log, Initial: 250 * time.Millisecond, Max: 2 * time.Second}
	cfg.Limits = session.Limits{Subscriptions: maxRequests, Requests: maxRequests, Opening: maxRequests / 10}
	if l.opts.Publishes {
		cfg.Role = 0
	}
	cfg.Dial.TLS = l.trust.TLS()
	relays, err := client.NewRelays(addresses, cfg)
	if err != nil {
		return err
	}
	l.relays.Store(relays)
	return relays.Run(ctx, nil)
}

// Sessions is the number of relays that are connected.
func (l *Link) Sessions() int {
	if relays := l.relays.Load(); relays != nil {
		return len(relays.Sessions())
	}
	return 0
}

// Ready returns nil while a relay is connected.
func (l *Link) Ready() error {
	if l.Sessions() == 0 {
		return errors.New("no relay is connected")
	}
	return nil
}
