package hls

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/net/netutil"
	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/certs/acme"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/notify"
	"github.com/moqmesh/moqmesh/internal/relaylink"
)

const (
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
	var err error
	if s.link, err = relaylink.New(ctx, cfg.Connect, relaylink.Options{CacheBytes: int64(cfg.Limits.Memory) / 2, Log: log}); err != nil {
		return nil, err
	}
	if s.service, err = NewService(ctx, cfg, s.link.Origin, s.link.Ready, log); err != nil {
		return nil, err
	}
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
		err = s.listen(ctx, g, "internal_listen", "internal", s.cfg.InternalListen, s.internal())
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
	if addr == "" {
		return nil
	}
	l, err := net.Listen("tcp", string(addr))
	if err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	s.log.Info("listening", "kind", kind, "addr", l.Addr().String())
	server := &http.Server{
		Handler: h, ReadHeaderTimeout: 10 * time.Second, WriteTimeout: responseTimeout, IdleTimeout: time.Minute, MaxHeaderBytes: 32 << 10,
		HTTP2: &http.HTTP2Config{MaxConcurrentStreams: 250}, ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelDebug),
	}
	if l = netutil.LimitListener(l, s.cfg.Limits.Connections); kind == "https" {
		l = tls.NewListener(l, s.store.TLS("h2", "http/1.1"))
	}
	g.Go(func() error {
		if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			return fmt.Errorf("%s: %w", key, err)
		}
		return nil
	})
	g.Go(func() error {
		<-ctx.Done()
		closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
		defer cancel()
		if server.Shutdown(closing) != nil {
			return server.Close()
		}
		return nil
	})
	return nil
}

// internal serves what operators and their programs ask for.
func (s *Server) internal() http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collector{s.service}, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /health", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok\n") })
	mux.HandleFunc("GET /ready", func(w http.ResponseWriter, _ *http.Request) {
		if err := s.link.Ready(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(w, "ready\n")
	})
	return mux
}
