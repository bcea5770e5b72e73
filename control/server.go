package control

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/control/alert"
	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/geo"
	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/alerting"
	"github.com/moqmesh/moqmesh/control/internal/checkpoint"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/control/internal/webhook"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/service/servertls"
)

// Server is one instance of the control API.
type Server struct {
	cfg     conf.Control
	log     *slog.Logger
	warn    warnFunc
	metrics *metrics

	store     *store.Store
	watch     *store.Watch
	docs      *agentdocs.Cache
	tracker   *tracker.Tracker
	alerts    *alerting.Manager
	pins      tracker.Pins
	geo       *geo.Locator // nil = viewers are not located
	operators access.Operators
	meters    access.AgentKeys
	handlers

	checkpoint *checkpoint.Saver
	lock       *os.File // on an SQLite store; nil = none
	restoreDue bool     // the store was down at the start; used only by watchStore

	certs servertls.Certificates
	ports httpserve.Group
	api   http.Handler
}

// New reads the files that cfg names and opens the store. An error means that the program cannot start; PostgreSQL
// being down is not an error.
func New(ctx context.Context, cfg conf.Control, log *slog.Logger) (*Server, error) {
	s := &Server{cfg: cfg, log: log, warn: newWarnFunc(log), metrics: newMetrics()}
	s.pins.Configured = cfg.RelayCertSHA256
	err := errors.Join(s.openKeys(ctx), s.openFleet(ctx), s.openCerts(ctx), s.openGeo(ctx))
	if err != nil {
		return nil, err
	}
	proxies, err := parseNetworks(cfg.TrustedProxies)
	if err != nil {
		return nil, err
	}
	webhookNetworks, err := parseNetworks(cfg.WebhookNetworks)
	if err != nil {
		return nil, err
	}
	at, warning, err := FindStore(cfg)
	if err != nil {
		return nil, err
	}
	if warning != "" {
		log.Warn("configuration", "warning", warning)
	}
	if err := store.RefuseMoved(at); err != nil {
		return nil, err
	}
	if s.store, err = store.Open(at); err != nil {
		return nil, err
	}
	if err := s.lockStore(ctx, at); err != nil {
		s.Close()
		return nil, fmt.Errorf("store %s: %w", at, err)
	}
	if err := s.settleMove(ctx, at); err != nil {
		s.Close()
		return nil, err
	}
	s.watch = s.store.NewWatch()
	s.conditions = new(conditionWatcher)
	s.alerts = alerting.New(alerting.Config{
		Store: s.store, Tracker: s.tracker, Raised: s.metrics.alerts, Log: log, Conditions: &s.conditions.own,
		Webhook: alerting.Webhook{URLFile: cfg.AlertURLFile, SecretFile: cfg.AlertSecretFile, Format: alert.Format(cfg.AlertFormat)},
	})
	_ = s.alerts.UseChannels() // a channel that cannot be used is logged and a condition, and no reason to serve nobody
	s.checkpoint = &checkpoint.Saver{Store: s.store, Tracker: s.tracker, Alerts: s.alerts, Log: log}
	s.docs = agentdocs.NewCache(s.store, s.tracker, cfg.KeyRotation, cfg.Account.ClosedTokens, log)
	if err := s.prepareStore(ctx); err != nil {
		s.Close()
		return nil, fmt.Errorf("store %s: %w", config.RedactURL(at), err)
	}
	s.wire(proxies, webhook.Guard{Allowed: webhookNetworks})
	s.services.round(ctx) // so that the first answers have addresses
	s.loadPlan(ctx)
	if s.docs.Ready() {
		s.logLostHLS(ctx)
	}
	s.metrics.watch(s.tracker, s.docs)
	s.metrics.members(s.services)
	s.metrics.conditions(s.relays.fleetOverview)
	s.metrics.trees(s.planning)
	s.metrics.exposure(s.boundaries.exposed)
	s.metrics.deliveries(s.alerts.Counts)
	s.api = s.handler()
	return s, nil
}

func parseNetworks(networks []string) (all []netip.Prefix, err error) {
	for _, network := range networks {
		p, err := conf.ParseNetwork(network)
		if err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	return all, nil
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
	s.certs, err = s.cfg.ServerTLS().Open(ctx, s.log)
	return err
}

// Reload reads the fleet file, the keys and the certificates now. They are also watched. Invalid content is an error,
// and the last valid version stays in use.
func (s *Server) Reload(ctx context.Context) error {
	err := errors.Join(s.operators.Reload(ctx), s.meters.Reload(ctx))
	if file := s.tracker.File(); file != nil {
		err = errors.Join(file.Load(ctx), err)
	}
	if s.certs.Store != nil {
		err = errors.Join(err, s.certs.Store.Load(ctx))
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
		s.usage.writer.Run, s.usage.settle, s.limits.WatchTraffic, s.limits.Notifier(s.watch).Run, s.players.followPlayers,
		s.streamWatcher.run, s.rewinders.run, s.sendEvents, s.boundaries.run, s.services.run, s.watchConditions, s.timedEvents.publisher.Run,
		s.recorder.Run,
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
		background = append(background, s.tracker.File().Run, s.checkpoint.SaveMeasurements, s.checkpoint.SaveMemory, s.planning.Run, s.followPrices)
	}
	for _, run := range background {
		g.Go(func() error { return ended(ctx, run(ctx)) })
	}
	g.Go(func() error { return s.ports.Run(ctx, s.certs.Run, s.expiry().Run) })
	err := g.Wait()
	leaving, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	s.watch.Leave(leaving)
	if err := s.recorder.Flush(leaving, time.Now()); err != nil {
		s.log.Warn("the latest measurements of streams and viewers are not saved", "err", err)
	}
	return err
}

// ended drops the error of a task that ran until ctx ended.
func ended(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}
