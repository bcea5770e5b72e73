package server

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
)

const (
	// maxClients bounds the connections of the public listener.
	maxClients = 4096
	// requestTimeout is how long a client may take to send its request, and to take each piece of the response.
	requestTimeout = 30 * time.Second
)

func (s *Server) listen(ctx context.Context, cfg conf.Config) (err error) {
	if s.certs, err = cfg.ServerTLS().Open(ctx, s.log); err != nil {
		return err
	}
	clients := httpserve.NewClients(httpserve.ConnectionsWithin(proc.Budget(), maxClients), &s.counts.evictedClients, s.log)
	clients.Shortages = &s.shortages
	public := httpserve.Port{Key: "listen", Kind: "http", Addr: cfg.Listen, Clients: clients, Server: httpserve.Server{
		Handler: s.publicHandler(), TLS: s.certs.Store, ReadHeaderTimeout: requestTimeout, WriteTimeout: requestTimeout,
		Grace: time.Second, CancelRequests: true, // so downloads end at once, and are then metered
		Proxies: forwarded.Trust(cfg.TrustedProxies),
	}}
	ready := func(context.Context) error { return s.ready() }
	monitoring := httpserve.Monitoring(ready, prometheus.CollectorFunc(s.collect), s.expiry())
	s.ports, err = httpserve.Listen(ctx, s.log, public, httpserve.InternalPort(cfg.InternalListen, monitoring))
	return err
}

func (s *Server) expiry() expiry.Watch {
	list := func() []expiry.Credential { return append(s.link.Credentials(), s.certs.Credentials()...) }
	return expiry.Watch{List: list, Log: s.log}
}
