package archive

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/net/netutil"
	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/archive/conf"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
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
	open := func(key, kind string, addr config.HostPort, limit int) (net.Listener, error) {
		if addr == "" {
			return nil, nil
		}
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", string(addr))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", key, err)
		}
		s.log.Info("listening", "kind", kind, "addr", l.Addr().String())
		return netutil.LimitListener(l, limit), nil
	}
	l := &s.listeners
	if l.public, err = open("listen", "http", cfg.Listen, maxClients); err != nil {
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
	l.internal, err = open("internal_listen", "internal", cfg.InternalListen, maxOperators)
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
			g.Go(func() error { return s.serveHTTP(ctx, l, handler) })
		}
	}
	return g.Wait()
}

func (s *Server) serveHTTP(ctx context.Context, l net.Listener, handler http.Handler) error {
	server := &http.Server{
		Handler: handler, BaseContext: func(net.Listener) context.Context { return ctx },
		ReadHeaderTimeout: requestTimeout, WriteTimeout: requestTimeout, IdleTimeout: time.Minute, MaxHeaderBytes: 32 << 10,
		ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelDebug),
	}
	stopped := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(stopped)
		ending, cancel := context.WithTimeout(context.Background(), time.Second) // handlers end with ctx, and are then metered
		defer cancel()
		_ = server.Shutdown(ending)
		_ = server.Close()
	})
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) && stop() {
		return err
	}
	<-stopped
	return nil
}

func (s *Server) internalHandler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(s.registry(), promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /health", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok\n") })
	mux.HandleFunc("GET /ready", func(w http.ResponseWriter, _ *http.Request) {
		if err := s.link.Ready(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(w, "ok\n")
	})
	return mux
}
