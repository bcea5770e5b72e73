package hls

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/certs/acme"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/httpserve"
	"github.com/moqmesh/moqmesh/internal/notify"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/relaylink"
)

const (
	// requestTimeout is how long a client may take to send the headers of a request.
	requestTimeout = 10 * time.Second
	// responseTimeout is how long a request may wait and its response take.
	responseTimeout = startTimeout + time.Minute
	// shutdownTimeout is how long responses may take to finish when the server stops.
	shutdownTimeout = 3 * time.Second
)

// Server is the program: a Service with its link to the relays, and its listeners.
type Server struct {
	cfg     Config
	log     *slog.Logger
	link    *relaylink.Link
	service *Service
	store   *certs.Store // nil without tls.listen
	tasks   []func(context.Context)
}

// New reads the files of a valid configuration. It listens on nothing yet.
func New(ctx context.Context, cfg Config, log *slog.Logger) (*Server, error) {
	s := &Server{cfg: cfg, log: log}
	budget := proc.Budget()
	memory := cfg.Limits.memoryWithin(budget)
	if memory > budget/memoryFactor {
		log.Warn("configuration", "warning", "limits.memory is more than a third of the memory: lower it, or load may kill the server")
	}
	var err error
	opts := relaylink.Options{CacheBytes: memory / 4, CacheCeiling: max(memory, budget/memoryFactor) / 2, Log: log}
	if s.link, err = relaylink.New(ctx, cfg.Connect, opts); err != nil {
		return nil, err
	}
	if s.service, err = NewService(ctx, cfg, s.link.Origin, s.link.Ready, log); err != nil {
		return nil, err
	}
	s.service.counts.dropped = s.link.Dropped
	s.tasks = append(s.tasks, s.link.Run, s.service.Run)
	if cfg.TLS.Listen != "" {
		if err := s.loadCertificates(ctx); err != nil {
			return nil, fmt.Errorf("tls: %w", err)
		}
	}
	return s, nil
}

func (s *Server) loadCertificates(ctx context.Context) (err error) {
	c := certs.Config{Certs: s.cfg.TLS.Cert, Keys: s.cfg.TLS.Key, Generate: s.cfg.TLS.Generate, Web: true, Log: s.log}
	if names := s.cfg.TLS.ACME; len(names) > 0 {
		managed := acme.New(acme.Config{Authority: s.cfg.ACME, Names: names, ListenTLS: ":443", ListenHTTP: ":80", Forwarded: true, Log: s.log})
		if err := managed.Load(); err != nil {
			return err
		}
		c.Managed = managed
		s.tasks = append(s.tasks, func(ctx context.Context) { _ = managed.Run(ctx) }) // until ctx ends
	}
	if s.store, err = certs.New(c); err != nil {
		return err
	}
	s.tasks = append(s.tasks, func(ctx context.Context) { _ = s.store.Run(ctx) }) // until ctx ends
	return s.store.Load(ctx)
}

// Run serves until ctx ends or a listener fails.
func (s *Server) Run(ctx context.Context) error {
	var working sync.WaitGroup
	defer working.Wait()
	tasks, stopTasks := context.WithCancel(context.WithoutCancel(ctx))
	defer stopTasks() // after the last response
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	g, ctx := errgroup.WithContext(ctx)
	err := s.listen(ctx, g, "listen", "http", s.cfg.Listen, s.service)
	if err == nil {
		err = s.listen(ctx, g, "tls.listen", "https", s.cfg.TLS.Listen, s.service)
	}
	if err == nil {
		err = s.listen(ctx, g, "internal_listen", "internal", s.cfg.InternalListen, httpserve.Internal(collector{s.service}, s.link.Ready))
	}
	for _, task := range s.tasks {
		working.Go(func() { task(tasks) })
	}
	if err == nil {
		notify.Tell(notify.Ready)
		<-ctx.Done()
		notify.Tell(notify.Stopping)
	}
	stop()
	s.service.Drain()
	return errors.Join(err, g.Wait())
}

// listen opens a listener, if it has an address, and serves it in g until ctx ends.
func (s *Server) listen(ctx context.Context, g *errgroup.Group, key, kind string, addr config.HostPort, h http.Handler) error {
	port := httpserve.Port{Key: key, Kind: kind, Addr: addr, Connections: s.cfg.connectionsWithin(proc.Budget())}
	if kind != "internal" {
		port.Clients = httpserve.NewClients(port.Connections, &s.service.counts.evictedClients, s.log)
	}
	l, err := port.Listen(ctx, s.log)
	if l == nil {
		return err
	}
	if kind == "https" {
		l = tls.NewListener(l, s.store.TLS("h2", "http/1.1"))
	}
	g.Go(func() error {
		if err := httpserve.Serve(ctx, httpserve.NewServer(h, requestTimeout, responseTimeout, s.log), l, shutdownTimeout); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
		return nil
	})
	return nil
}
