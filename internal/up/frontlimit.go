package up

import (
	"context"
	"log/slog"
	"net/http"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/share/quota"
)

// frontLimit is the limit on the front's connections, which accounts share.
type frontLimit struct {
	connections int
	clients     *httpserve.Clients
	evicted     atomic.Uint64
	shortages   quota.Shortages
}

func newFrontLimit(connections int, log *slog.Logger) *frontLimit {
	l := &frontLimit{connections: connections}
	l.clients = httpserve.NewClients(connections, &l.evicted, log)
	l.clients.Shortages = &l.shortages
	return l
}

// monitoring returns the handler of the front's internal listener.
func (l *frontLimit) monitoring() http.Handler {
	const prefix = "moqmesh_front_"
	return httpserve.Monitoring(func(context.Context) error { return nil },
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: prefix + "connections", Help: "Connections on the HTTPS port."},
			func() float64 { return float64(l.clients.Used()) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: prefix + "connections_limit", Help: "Connections that the HTTPS port takes."},
			func() float64 { return float64(l.connections) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{Name: prefix + "evicted_connections_total", Help: "Connections that were closed at the limit."},
			func() float64 { return float64(l.evicted.Load()) }))
}
