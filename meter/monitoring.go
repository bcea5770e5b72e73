package meter

import (
	"context"
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/usage/usageupload"
)

// Failures of an agent's main task.
const (
	noHeartbeat = "no heartbeat"
	noScopeFile = "no scope file from the API"
)

// ready returns nil while the agent's main task works with at least one API.
func (m *Meter) ready(context.Context) error {
	failure := usageupload.NotUploaded
	if len(m.beats) > 0 {
		failure = noHeartbeat
	} else if m.scopes != nil {
		failure = noScopeFile
	}
	if _, works := m.failures.Count(failure); !works {
		return errors.New(failure)
	}
	return nil
}

// listen opens the internal port, if it has an address.
func (m *Meter) listen(ctx context.Context) (httpserve.Group, error) {
	info := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "moqmesh_meter_build_info", Help: "Version of the program.", ConstLabels: prometheus.Labels{"version": m.version},
	}, func() float64 { return 1 })
	failing := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "moqmesh_meter_failing_tasks", Help: "Tasks whose last attempt failed; the log names them.",
	}, func() float64 {
		n, _ := m.failures.Count("")
		return float64(n)
	})
	dropped := prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "moqmesh_meter_evidence_dropped_total", Help: "Parts of the relay's series that were dropped because no API took them.",
	}, func() float64 { return float64(m.evidence.queue.dropped.Load()) })
	monitoring := httpserve.Monitoring(m.ready, info, failing, dropped)
	return httpserve.Listen(ctx, m.failures.Logger, httpserve.InternalPort(m.cfg.InternalListen, monitoring))
}
