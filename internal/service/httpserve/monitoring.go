package httpserve

import (
	"context"
	"io"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/moqmesh/moqmesh/internal/config"
)

// InternalPort is the port of the setting internal.listen, for operators and their monitoring.
func InternalPort(addr config.HostPort, h http.Handler) Port {
	return Port{Key: "internal.listen", Kind: "internal", Addr: addr, Connections: 1024, Server: Server{
		Handler: h, ReadTimeout: 30 * time.Second, WriteTimeout: 30 * time.Second, Grace: time.Second,
	}}
}

// Monitoring serves /metrics, /health and /ready. ready returns why the program cannot do its work now.
func Monitoring(ready func(context.Context) error, metrics ...prometheus.Collector) *http.ServeMux {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", Metrics(metrics...))
	mux.Handle("GET /health", Probe(func(context.Context) error { return nil }))
	mux.Handle("GET /ready", Probe(ready))
	return mux
}

// Metrics serves the given metrics, and those of Go and of the process.
func Metrics(metrics ...prometheus.Collector) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	registry.MustRegister(metrics...)
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
}

// Probe answers "ok", or 503 with the error of check.
func Probe(check func(context.Context) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := check(r.Context()); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(w, "ok\n")
	})
}
