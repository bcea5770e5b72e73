package archive

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/archive/conf"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/httpserve"
	"github.com/moqmesh/moqmesh/internal/proc"
)

const (
	// maxClients and maxOperators bound the connections of the two listeners.
	maxClients, maxOperators = 4096, 64
	// requestTimeout is how long a client may take to send its request, and to take each piece of the response.
	requestTimeout = 30 * time.Second
)

// listeners are the sockets of an archive; nil = not configured.
type listeners struct {
	public, internal net.Listener
	certificate      *certs.Store
}

func (l listeners) close() {
	for _, socket := range []net.Listener{l.public, l.internal} {
		if socket != nil {
			_ = socket.Close() // its server may have done so
		}
	}
}

func (s *Server) listen(ctx context.Context, cfg conf.Config) (err error) {
	l := &s.listeners
	clients := httpserve.NewClients(httpserve.ConnectionsWithin(proc.Budget(), maxClients), &s.counts.evictedClients, s.log)
	public := httpserve.Port{Key: "listen", Kind: "http", Addr: cfg.Listen, Clients: clients}
	if l.public, err = public.Listen(ctx, s.log); err != nil {
		return err
	}
	if cfg.TLS.Cert != "" {
		if l.certificate, err = certs.New(certs.Config{Certs: []string{cfg.TLS.Cert}, Keys: []string{cfg.TLS.Key}, Web: true, Log: s.log}); err == nil {
			err = l.certificate.Load(ctx)
		}
		if err != nil {
			return fmt.Errorf("tls.cert: %w", err)
		}
		l.public = tls.NewListener(l.public, l.certificate.TLS("h2", "http/1.1"))
	}
	l.internal, err = httpserve.Port{Key: "internal_listen", Kind: "internal", Addr: cfg.InternalListen, Connections: maxOperators}.Listen(ctx, s.log)
	return err
}

// serve answers on the listeners until ctx ends or one of them fails.
func (s *Server) serve(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		if s.listeners.certificate != nil {
			_ = s.listeners.certificate.Run(ctx) // until ctx ends
		}
		<-ctx.Done()
		return nil
	})
	for l, handler := range map[net.Listener]http.Handler{s.listeners.public: s.publicHandler(), s.listeners.internal: s.internalHandler()} {
		if l != nil {
			server := httpserve.NewServer(handler, requestTimeout, requestTimeout, s.log)
			server.BaseContext = func(net.Listener) context.Context { return ctx } // so handlers end with ctx, and are then metered
			g.Go(func() error { return httpserve.Serve(ctx, server, l, time.Second) })
		}
	}
	return g.Wait()
}

func (s *Server) internalHandler() http.Handler {
	return httpserve.Internal(prometheus.CollectorFunc(s.collect), s.link.Ready)
}
