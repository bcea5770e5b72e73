package up

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// reportPeriod is the interval at which the front reports to the control API while it has shortages.
const reportPeriod = 2 * time.Second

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

// reportShortages tells the control API whose connections the front has closed, until ctx ends. A joined relay has no key for that.
func (m *machine) reportShortages(ctx context.Context, shortages *quota.Shortages) error {
	warnings := throttle.Lines{Every: time.Hour}
	for now := range timing.Ticks(ctx, reportPeriod) {
		recent := shortages.Recent(now)
		if len(recent) == 0 || m.member != nil {
			continue
		}
		err := m.postReport(ctx, apitypes.ServiceReport{Kind: apitypes.FrontService, Region: m.Region, Shortages: recent})
		if err == nil || ctx.Err() != nil {
			continue
		}
		if _, ok := warnings.Allow(now, "", ""); ok {
			m.log.Warn("no report to the control API", "err", err)
		}
	}
	return context.Cause(ctx)
}

func (m *machine) postReport(ctx context.Context, report apitypes.ServiceReport) error {
	key, err := m.folder.Read(state.MeterKey)
	if err != nil {
		return err
	}
	body, err := json.Marshal(report)
	if err != nil {
		return err
	}
	api := controlapi.Client{Base: &url.URL{Scheme: "http", Host: m.inner.api, Path: "/"}, Key: key}
	_, err = api.Post(ctx, "/v1/fleet/services/"+apitypes.FrontService+"/report", body, reportPeriod)
	return err
}
