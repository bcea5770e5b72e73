// Package httpserve has what the HTTP listeners of the archive and the HLS server have in common.
package httpserve

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/net/netutil"

	"github.com/moqmesh/moqmesh/internal/config"
)

// Port is a TCP port as a program's settings have it.
type Port struct {
	Key         string // of the setting, for errors
	Kind        string // for the log
	Addr        config.HostPort
	Connections int      // at a time; more wait in the kernel's queue
	Clients     *Clients // if not nil, it limits the connections instead
}

// Listen opens the port. It returns nil if that has no address.
func (p Port) Listen(ctx context.Context, log *slog.Logger) (net.Listener, error) {
	if p.Addr == "" {
		return nil, nil
	}
	lc := net.ListenConfig{Control: limitUnsent}
	lc.SetMultipathTCP(false) // Go's default for listeners, whose connections may not take that option
	l, err := lc.Listen(ctx, "tcp", string(p.Addr))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.Key, err)
	}
	log.Info("listening", "kind", p.Kind, "addr", l.Addr().String())
	if p.Clients != nil {
		return sharedListener{l, p.Clients}, nil
	}
	return netutil.LimitListener(l, p.Connections), nil
}

// NewServer returns a server that gives clients one time for the headers of a request, and another for the response.
func NewServer(h http.Handler, request, response time.Duration, log *slog.Logger) *http.Server {
	return &http.Server{
		Handler: countRequests(h), ConnContext: withClient,
		ReadHeaderTimeout: request, WriteTimeout: response, IdleTimeout: time.Minute, MaxHeaderBytes: 32 << 10,
		HTTP2: &http.HTTP2Config{MaxConcurrentStreams: 250}, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
}

// Serve answers on l until that fails or ctx ends. Responses that have begun by then get the time grace to finish.
func Serve(ctx context.Context, server *http.Server, l net.Listener, grace time.Duration) error {
	stopped := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(stopped)
		ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace)
		defer cancel()
		if server.Shutdown(ending) != nil {
			_ = server.Close() // its error would be that of closing l again
		}
	})
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) && stop() {
		return err
	}
	<-stopped
	return nil
}

// Internal serves /metrics, with those of the process, /health and /ready.
func Internal(metrics prometheus.Collector, ready func() error) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(metrics, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /health", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok\n") })
	mux.HandleFunc("GET /ready", func(w http.ResponseWriter, _ *http.Request) {
		if err := ready(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(w, "ok\n")
	})
	return mux
}
