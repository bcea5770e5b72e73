package server

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/service/apilink"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/service/relaylink"
	"github.com/moqmesh/moqmesh/internal/service/servertls"
)

const (
	// requestTimeout is how long a client may take to send the headers of a request.
	requestTimeout = 10 * time.Second
	// responseTimeout is how long a request may wait and its response take.
	responseTimeout = upstream.StartTimeout + time.Minute
	// shutdownTimeout is how long responses may take to finish when the server stops.
	shutdownTimeout = 3 * time.Second
)

// Server is the program: a Service with its link to the relays, and its listeners.
type Server struct {
	cfg     Config
	log     *slog.Logger
	link    *relaylink.Link
	service *Service
	api     *apilink.Link
	certs   servertls.Certificates
	ports   httpserve.Group
}

// New reads the files of a valid configuration, and opens the listeners. The caller must call Run, which closes them.
func New(ctx context.Context, cfg Config, log *slog.Logger) (*Server, error) {
	s := &Server{cfg: cfg, log: log}
	budget := proc.Budget()
	memory := cfg.Limits.memoryWithin(budget)
	if memory > budget/memoryFactor {
		log.Warn("configuration", "warning", "limits.memory is more than a third of the memory: lower it, or load may kill the server")
	}
	var err error
	opts := relaylink.Options{CacheBytes: memory / 4, CacheCeiling: max(memory, budget/memoryFactor) / 2, Log: log}
	opts.CacheFull = func(account string) { s.service.shortages.Note(time.Now(), "cache", account) }
	if s.link, err = relaylink.New(ctx, cfg.Connect, opts); err != nil {
		return nil, err
	}
	if s.service, err = NewService(ctx, cfg, s.link.Origin, s.link.Ready, log); err != nil {
		return nil, err
	}
	s.service.counts.dropped = s.link.Dropped
	if s.certs, err = cfg.serverTLS().Open(ctx, log); err != nil {
		return nil, err
	}
	s.api, err = apilink.New(cfg.Member, s.service.asService(s.expiry().List))
	if err != nil {
		return nil, err
	}
	ready := func(context.Context) error { return s.service.readiness() }
	s.ports, err = httpserve.Listen(ctx, log,
		s.publicPort("listen", "http", cfg.Listen, nil),
		s.publicPort("tls.listen", "https", cfg.TLS.Listen, s.certs.Store),
		httpserve.InternalPort(cfg.InternalListen, httpserve.Monitoring(ready, collector{s.service}, s.expiry())))
	return s, err
}

func (s *Server) publicPort(key, kind string, addr config.HostPort, store *certs.Store) httpserve.Port {
	clients := httpserve.NewClients(s.cfg.connectionsWithin(proc.Budget()), &s.service.counts.evictedClients, s.log)
	clients.Shortages = &s.service.shortages
	return httpserve.Port{Key: key, Kind: kind, Addr: addr, Clients: clients, Server: httpserve.Server{
		Handler: s.service, TLS: store, ReadHeaderTimeout: requestTimeout, WriteTimeout: responseTimeout, Grace: shutdownTimeout,
		Trunks: true, Proxies: forwarded.Trust(s.cfg.TrustedProxies),
	}}
}

func (s *Server) expiry() expiry.Watch {
	return expiry.Watch{Log: s.log, List: func() []expiry.Credential {
		archive := expiry.TokenFile("archive.token_file", s.cfg.Archive.TokenFile)
		return slices.Concat(s.link.Credentials(), s.certs.Credentials(), archive)
	}}
}

// Run serves until ctx ends or a listener fails.
func (s *Server) Run(ctx context.Context) error {
	s.service.Resume()
	leave := s.api.Start(ctx)
	defer leave()
	var working sync.WaitGroup
	defer working.Wait()
	lasting, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop() // after the last response
	working.Go(func() { s.link.Run(lasting) })
	working.Go(func() { s.service.Run(lasting) })
	return s.ports.Run(ctx, s.certs.Run, s.expiry().Run, func(ctx context.Context) error {
		<-ctx.Done()
		s.service.Drain()
		return nil
	})
}
