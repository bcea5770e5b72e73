package control

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/control/alert"
	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/alerting"
	"github.com/moqmesh/moqmesh/control/internal/checkpoint"
	"github.com/moqmesh/moqmesh/control/internal/onair"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/certs/acme"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// Server is one instance of the control API.
type Server struct {
	*backend

	usage      *usageAPI
	checkpoint *checkpoint.Saver
	lock       *os.File      // on an SQLite store; nil = none
	restoreDue bool          // the store was down at the start; used only by watchStore
	certs      *certs.Store  // nil = plain HTTP
	acme       *acme.Manager // nil = all certificates are from files

	public, internal net.Listener
	api              http.Handler
}

// New reads the files that cfg names and opens the store. An error means that the program cannot start; PostgreSQL
// being down is not an error.
func New(ctx context.Context, cfg conf.Control, log *slog.Logger) (*Server, error) {
	s := &Server{backend: &backend{cfg: cfg, log: log, metrics: newMetrics(), pins: tracker.Pins{Configured: cfg.RelayCertSHA256},
		warnings: throttle.Lines{Every: time.Hour, Change: time.Minute}, refused: throttle.Lines{Every: time.Minute, Keys: 100}}}
	err := errors.Join(s.openKeys(ctx), s.openFleet(ctx), s.openCerts(ctx), s.openGeo(ctx))
	if err != nil {
		return nil, err
	}
	for _, network := range cfg.TrustedProxies {
		p, err := conf.ParseNetwork(network)
		if err != nil {
			return nil, err
		}
		s.proxies = append(s.proxies, p)
	}
	if s.guard, err = newGuard(cfg); err != nil {
		return nil, err
	}
	s.limiter, s.wrongKeys = access.NewAddressLimiter(cfg.CallsPerAddress), access.NewAddressLimiter(cfg.WrongKeysPerAddress)
	s.accountCalls, s.tokenCalls = access.NewLimiter[string](cfg.Account.Calls), access.NewLimiter[string](cfg.Account.TokenCalls)
	at, warning, err := FindStore(cfg)
	if err != nil {
		return nil, err
	}
	if warning != "" {
		log.Warn("configuration", "warning", warning)
	}
	if s.store, err = store.Open(at); err != nil {
		return nil, err
	}
	if err := s.lockStore(ctx, at); err != nil {
		s.Close()
		return nil, fmt.Errorf("store %s: %w", at, err)
	}
	s.holdings.Store = s.store
	s.watch, s.agents = s.store.NewWatch(), onair.NewAgents(time.Now())
	s.alerts = alerting.New(alerting.Config{
		Store: s.store, Tracker: s.tracker, Raised: s.metrics.alerts, Log: log,
		Webhook: alerting.Webhook{URLFile: cfg.AlertURLFile, SecretFile: cfg.AlertSecretFile, Format: alert.Format(cfg.AlertFormat)},
	})
	if err := s.alerts.UseChannels(); err != nil {
		s.Close()
		return nil, err
	}
	s.checkpoint = &checkpoint.Saver{Store: s.store, Tracker: s.tracker, Alerts: s.alerts, Log: log}
	s.docs = agentdocs.NewCache(s.store, s.tracker, cfg.KeyRotation, cfg.Account.ClosedTokens, log)
	if err := s.prepareStore(ctx); err != nil {
		s.Close()
		return nil, fmt.Errorf("store %s: %w", config.RedactURL(at), err)
	}
	s.metrics.watch(s.tracker, s.docs)
	s.metrics.exposure(boundaryWatcher{s.backend}.exposed)
	s.metrics.deliveries(s.alerts.Counts)
	s.usage = newUsageAPI(s.backend)
	s.api = s.handler()
	return s, nil
}

func (s *Server) openKeys(ctx context.Context) error {
	if err := s.operators.Open(ctx, s.cfg.OperatorKeyFile, s.log); err != nil {
		return fmt.Errorf("operator keys: %w", err)
	}
	if err := s.meters.Open(ctx, s.cfg.MeterKeyFile, s.log); err != nil {
		return fmt.Errorf("meter keys: %w", err)
	}
	return nil
}

func (s *Server) openCerts(ctx context.Context) (err error) {
	if len(s.cfg.TLSCert)+len(s.cfg.TLSACME) == 0 {
		return nil
	}
	c := certs.Config{Certs: s.cfg.TLSCert, Keys: s.cfg.TLSKey, Roots: s.cfg.TLSRoots, Web: true, Log: s.log}
	if len(s.cfg.TLSACME) > 0 {
		s.acme = acme.New(acme.Config{Authority: s.cfg.ACME, Names: s.cfg.TLSACME, ListenTLS: ":443", ListenHTTP: ":80", Forwarded: true, Log: s.log})
		if err := s.acme.Load(); err != nil {
			return err
		}
		c.Managed = s.acme
	}
	if s.certs, err = certs.New(c); err != nil {
		return err
	}
	return s.certs.Load(ctx)
}

// Listen binds the configured addresses.
func (s *Server) Listen() (err error) {
	if s.public, err = net.Listen("tcp", string(s.cfg.Listen)); err != nil {
		return fmt.Errorf("listen: %w", err)
	}
	if s.certs != nil {
		s.public = tls.NewListener(s.public, s.certs.TLS("h2", "http/1.1"))
	} else if addr := s.public.Addr().(*net.TCPAddr); !addr.IP.IsLoopback() {
		s.log.Warn("serving plain HTTP to other machines: keys and tokens are not encrypted", "addr", addr.String())
	}
	if s.cfg.InternalListen != "" {
		if s.internal, err = net.Listen("tcp", string(s.cfg.InternalListen)); err != nil {
			s.public.Close()
			return fmt.Errorf("listen: %w", err)
		}
	}
	return nil
}

// Addrs returns the bound addresses, by "public" and "internal".
func (s *Server) Addrs() map[string]string {
	all := map[string]string{"public": s.public.Addr().String()}
	if s.internal != nil {
		all["internal"] = s.internal.Addr().String()
	}
	return all
}

// Reload reads the fleet file, the keys and the certificates now. They are also watched. Invalid content is an error,
// and the last valid version stays in use.
func (s *Server) Reload(ctx context.Context) error {
	err := errors.Join(s.operators.Reload(ctx), s.meters.Reload(ctx))
	if file := s.tracker.File(); file != nil {
		err = errors.Join(file.Load(ctx), err)
	}
	if s.certs != nil {
		err = errors.Join(err, s.certs.Load(ctx))
	}
	return errors.Join(err, s.alerts.UseChannels())
}

// Close closes the store of a server that does not run.
func (s *Server) Close() error {
	if s.lock != nil {
		defer s.lock.Close()
	}
	return s.store.Close()
}

// Run serves until ctx ends, finishes requests in progress and closes the store.
func (s *Server) Run(ctx context.Context) error {
	defer s.Close()
	g, ctx := errgroup.WithContext(ctx)
	lead, leave := context.WithCancel(context.WithoutCancel(ctx)) // outlives ctx until delivered alerts are saved
	background := []func(context.Context) error{
		s.operators.Run, s.meters.Run, s.watchFleet, s.alerts.FollowAcks, s.watchStore, s.sweep, s.prober().Run,
		s.usage.writer.Run, s.usage.settle, (&quotaWatcher{backend: s.backend}).run,
		(&streamWatcher{backend: s.backend}).run, (&limitWatcher{backend: s.backend}).run, webhookAPI{s.backend}.sendEvents,
		boundaryWatcher{s.backend}.run,
		func(ctx context.Context) error { defer leave(); return s.alerts.Run(ctx) },
	}
	// An instance that cannot send alerts must not lead.
	for _, run := range []func(context.Context) error{func(context.Context) error { return s.store.Lead(lead) }, s.alerts.NoteSender, s.noticeIsolation} {
		background = append(background, s.onceSending(run))
	}
	if s.geo != nil {
		background = append(background, s.geo.Run)
	}
	if s.tracker.File() != nil {
		background = append(background, s.tracker.File().Run, s.checkpoint.SaveMeasurements, s.checkpoint.SaveMemory)
	}
	if s.certs != nil {
		background = append(background, s.certs.Run)
	}
	if s.acme != nil {
		background = append(background, s.acme.Run)
	}
	for _, run := range background {
		g.Go(func() error { return ended(ctx, run(ctx)) })
	}
	g.Go(func() error { return s.serve(ctx, s.public, s.api) })
	if s.internal != nil {
		g.Go(func() error { return s.serve(ctx, s.internal, s.inside()) })
	}
	for kind, addr := range s.Addrs() {
		s.log.Info("listening", "kind", kind, "addr", addr)
	}
	err := g.Wait()
	leaving, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	s.watch.Leave(leaving)
	return err
}

// ended drops the error of a task that ran until ctx ended.
func ended(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}
