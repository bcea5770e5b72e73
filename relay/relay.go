// Package relay is one relay: it takes sessions over QUIC, WebTransport and
// WebSocket, asks package auth what each may do, and lets them publish into and
// read from one name space.
//
// [New] takes a configuration, [Relay.Listen] opens everything or nothing, and
// [Relay.Run] serves until its context ends, then drains. A running relay takes
// a changed configuration through [Relay.Reload].
package relay

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/certs/acme"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/internal/usage"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/accounts"
	"github.com/moqmesh/moqmesh/relay/internal/collector"
	"github.com/moqmesh/moqmesh/relay/internal/listener"
	"github.com/moqmesh/moqmesh/relay/internal/ops"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// Options are what a relay gets from its program.
type Options struct {
	// Log receives everything; nil discards it.
	Log *slog.Logger
	// Level, if not nil, follows log.level on a reload.
	Level *slog.LevelVar
	// Authorize, if not nil, decides who may open a session and what for, instead of the rules of the configuration. It
	// is called by many sessions at once. The names of a session are relative to the Root of its grant, which is usually
	// the path of the request.
	//
	// An [*auth.Refusal] turns the client away, by default with status 401. Any other error means that no decision was
	// possible, and the client tries again. Errors are logged, so they must not contain credentials.
	Authorize func(ctx context.Context, r auth.Request) (auth.Grant, error)
}

// Relay is one relay. Make it with New.
type Relay struct {
	cfg      atomic.Pointer[conf.Relay]
	log      *slog.Logger
	level    *slog.LevelVar
	versions protocol.Versions // that listeners offer
	started  time.Time

	origin      *moq.Origin
	cache       *moq.Cache
	memory      func() (proc.Memory, error) // limits the cache
	heap        func() proc.Heap            // other users of that memory
	acme        *acme.Manager               // of listen.tls.acme
	certs       *certs.Store                // nil without a QUIC listener
	webCerts    *certs.Store                // nil without web.https
	dials       *certs.Client
	auth        atomic.Pointer[auth.Authorizer]
	authSince   atomic.Pointer[time.Time] // when auth was stored
	credentials openCredentials
	ownAuth     func(context.Context, auth.Request) (auth.Grant, error) // of Options; nil = auth decides
	tally       *auth.Tally                                             // of the service at auth.url
	scopes      scopes
	closings    closings
	sessions    *sessions.Table
	accounts    *accounts.Table

	linkSubscriptions session.Slots // of all peers together, as the memory allows
	ops               *ops.Relay    // nil before Listen

	cluster      *cluster.Cluster
	demand       *demand
	protection   protection
	clusterToken *source.Source[string] // nil = none
	links        cluster.Counters

	adminKey   *source.Source[string] // nil without an admin port
	adminCerts *certs.Store           // nil where that is plain
	collector  *collector.Collector   // of evidence for the agent at that port
	sessionLog *sessionlog.Writer     // nil = none
	usage      *usage.Meter           // likewise

	quic     *transport.Listener
	http     []*listener.Server
	sockets  []*socketListener
	handlers sync.WaitGroup // that hold a session
	draining atomic.Bool
	drainEnd atomic.Pointer[time.Time] // when the rest is closed; set before draining
	ready    atomic.Bool

	reloading sync.Mutex // held over each Reload
}

// New prepares a relay; it reads key files but opens no socket. Start cfg from [conf.Default] or [conf.Load].
func New(cfg conf.Relay, opts Options) (*Relay, error) {
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	offered, err := protocol.ParseVersions(cfg.Listen.Version)
	if err != nil {
		return nil, fmt.Errorf("listen.version: %w", err)
	}
	if len(cfg.Listen.Version) == 0 {
		offered = protocol.Accepted
	}
	r := &Relay{
		log: opts.Log, level: opts.Level, versions: offered, ownAuth: opts.Authorize,
		started: time.Now(), tally: auth.NewTally(), scopes: scopes{moved: make(chan struct{}, 1)},
	}
	r.cfg.Store(&cfg)
	id := session.RandomID()
	if cfg.Cluster.ID != nil {
		id = *cfg.Cluster.ID
	}
	r.cache, r.memory, r.heap = moq.NewCache(0), proc.ReadOwnMemory, proc.ReadHeap
	r.shareAmongAccounts()
	r.cache.Advance(r.started) // keepCache goes on with that
	r.origin = moq.NewRoutedOrigin(route.Config{Self: id, MaxHops: cfg.Cluster.MaxHops, Linger: cfg.Cluster.Linger}, r.cache)
	r.scopes.origin = r.origin
	r.origin.SeparateWith(r.scopes.separated)
	r.origin.WakeWith(func(job func()) { go job() }) // a job waits for nothing, and takes under a millisecond
	if !cfg.Cluster.Probes {
		r.origin.TrustLinks()
	}
	r.protection.origin = r.origin
	r.protection.configure(cfg.Cluster)
	r.sessions = sessions.New(r.cfg.Load, r.log)
	r.collector = collector.New(r.origin)
	if err := r.makeCerts(cfg); err != nil {
		return nil, err
	}
	ctx := context.Background() // only files are read
	err = errors.Join(r.makeCluster(cfg), r.makeAdmin(ctx, cfg.Admin))
	file, scopeErr := openScopes(ctx, cfg.Auth.ScopeFile, r.log)
	r.scopes.file.Store(file)
	authorizer, authErr := r.newAuth(cfg)
	r.useAuth(authorizer)
	return r, errors.Join(err, scopeErr, authErr)
}

// Origin is the relay's name space.
func (r *Relay) Origin() *moq.Origin { return r.origin }

// Run serves until ctx ends, then drains: the sessions are asked to leave and
// have until drain_timeout. When kill ends everything closes at once.
func (r *Relay) Run(ctx, kill context.Context) error {
	r.ready.Store(true) // Listen has opened everything: whoever comes is served
	serving, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	defer r.writeSessions()() // last: sessions end until everything else has
	var wg sync.WaitGroup
	tasks := r.tasks()
	failed := make(chan error, len(tasks))
	for _, t := range tasks {
		wg.Go(func() {
			if err := t.run(serving); err != nil && serving.Err() == nil {
				failed <- fmt.Errorf("%s: %w", t.name, err)
			}
		})
	}
	r.log.Info("cluster initialized", "hop_id", r.origin.ID(), "configured", r.cfg.Load().Cluster.ID != nil)
	var err error
	select {
	case <-ctx.Done():
		r.drain(kill)
	case err = <-failed:
	}
	r.ready.Store(false)
	r.sessions.CloseAll(session.CodeNoError, "relay is shutting down")
	r.collector.Close(kill) // while the admin port is still open
	stop()
	wg.Wait()
	r.handlers.Wait() // last: nothing accepts any more
	return err
}

// Ready says whether the relay takes sessions and is not draining.
func (r *Relay) Ready() bool { return r.serves() && !r.draining.Load() }

func (r *Relay) serves() bool { return r.ready.Load() && r.certified() }

// task runs for as long as the relay serves. run blocks until its context ends; an error before
// that ends the relay.
type task struct {
	name string
	run  func(context.Context) error
}

// tasks returns what the configuration needs. Call it after Listen.
func (r *Relay) tasks() []task {
	all := []task{
		{"scope file", func(ctx context.Context) error { return r.scopes.keep(ctx, r.sessions) }},
		{"open sessions' rights", r.keepRechecking},
		{"client certificates", r.dials.Run},
		{"credential expiry", r.ops.Expiry().Run},
		{"certificates of the authority", r.acme.Run},
		{"cache", r.keepCache},
		{"account limits", r.accounts.Watch},
		{"admission", r.sessions.WatchLoad},
		{"seats", r.sessions.WatchSeats},
		{"routes", func(ctx context.Context) error { session.Keep(ctx, r.origin); return nil }},
		{"cluster", r.cluster.Run},
		{"demand", r.demand.keep},
	}
	return append(append(all, r.watchers()...), r.servers()...)
}

// watchers reload files that change while the relay runs.
func (r *Relay) watchers() (all []task) {
	for name, store := range map[string]*certs.Store{"certificates": r.certs, "web certificates": r.webCerts, "admin certificates": r.adminCerts} {
		if store != nil {
			all = append(all, task{name, store.Run})
		}
	}
	for name, secret := range map[string]*source.Source[string]{"cluster token": r.clusterToken, "admin key": r.adminKey} {
		if secret != nil {
			all = append(all, task{name, secret.Run})
		}
	}
	return all
}

// servers accept connections.
func (r *Relay) servers() (all []task) {
	if r.quic != nil {
		all = append(all,
			task{"quic", func(ctx context.Context) error { return r.quic.Serve(ctx, r.serveIncoming) }},
			task{"arrivals", func(ctx context.Context) error {
				return r.sessions.Arrivals.Watch(ctx, r.log, r.quic.Addr().String(), r.sessions.OverUDP)
			}})
	}
	for _, s := range r.http {
		all = append(all, task{s.Name, s.Serve})
	}
	for _, l := range r.sockets {
		all = append(all, task{l.Name, func(ctx context.Context) error { return r.serveSockets(ctx, l) }})
	}
	return all
}
