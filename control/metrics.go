package control

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/control/alert"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/planning"
	"github.com/moqmesh/moqmesh/control/internal/quality"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

const prefix = "moqmesh_control_"

// metrics are the Prometheus metrics of the API.
type metrics struct {
	registry     *prometheus.Registry
	calls        *prometheus.CounterVec
	seconds      *prometheus.HistogramVec
	alerts       *prometheus.CounterVec
	limited      prometheus.Counter
	storeErrors  prometheus.Counter
	usageIgnored prometheus.Counter

	withdrawalsForgotten prometheus.Counter

	evidenceRefused *prometheus.CounterVec

	webhookAttempts, webhookFailures prometheus.Counter
}

func newMetrics() *metrics {
	m := &metrics{
		registry: prometheus.NewRegistry(),
		calls: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: prefix + "calls_total", Help: "Calls answered, by operation and status class."}, []string{"call", "status"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: prefix + "call_seconds", Help: "Duration of calls.", Buckets: prometheus.ExponentialBuckets(0.0005, 4, 8)}, []string{"call"}),
		alerts:          prometheus.NewCounterVec(prometheus.CounterOpts{Name: prefix + "alerts_total", Help: "Alerts raised."}, []string{"type"}),
		limited:         prometheus.NewCounter(prometheus.CounterOpts{Name: prefix + "calls_limited_total", Help: "Calls refused because one address or account made too many."}),
		storeErrors:     prometheus.NewCounter(prometheus.CounterOpts{Name: prefix + "store_errors_total", Help: "Calls that failed because of the store."}),
		webhookAttempts: prometheus.NewCounter(prometheus.CounterOpts{Name: prefix + "webhook_attempts_total", Help: "Attempts to deliver an event to the webhook of an account."}),
		webhookFailures: prometheus.NewCounter(prometheus.CounterOpts{Name: prefix + "webhook_failures_total", Help: "Attempts to deliver an event to the webhook of an account that failed."}),
		withdrawalsForgotten: prometheus.NewCounter(prometheus.CounterOpts{
			Name: prefix + "withdrawals_forgotten_total", Help: "Withdrawals that were dropped at the limit, so that a restore of an earlier backup cannot apply them again.",
		}),
		usageIgnored: prometheus.NewCounter(prometheus.CounterOpts{
			Name: prefix + "usage_ignored_total", Help: "Reports of sessions that were not counted: older than usage_keep, beyond the open sessions of one relay, or beyond what a removed relay may add."}),
		evidenceRefused: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: prefix + "evidence_refused_total", Help: "Measurements of streams and viewers that were not kept, by reason."}, []string{"reason"}),
	}
	for _, why := range quality.Refusals {
		m.refuseEvidence(why, 0)
	}
	info := prometheus.NewGauge(prometheus.GaugeOpts{Name: prefix + "build_info", Help: "Version of the program.", ConstLabels: prometheus.Labels{"version": build.Read().Version}})
	info.Set(1)
	for _, t := range fleet.AlertTypes {
		m.alerts.WithLabelValues(string(t))
	}
	m.registry.MustRegister(m.calls, m.seconds, m.alerts, m.limited, m.storeErrors, m.usageIgnored, m.withdrawalsForgotten, m.evidenceRefused, m.webhookAttempts, m.webhookFailures, info)
	return m
}

func (m *metrics) refuseEvidence(why quality.Refusal, series int) {
	m.evidenceRefused.WithLabelValues(string(why)).Add(float64(series))
}

// expose creates the series of a call at zero.
func (m *metrics) expose(call string) {
	m.seconds.WithLabelValues(call)
	for class := 2; class <= 5; class++ {
		m.calls.WithLabelValues(call, strconv.Itoa(class)+"xx")
	}
}

// watch registers gauges for the relays and the store.
func (m *metrics) watch(t *tracker.Tracker, docs *agentdocs.Cache) {
	for _, status := range []fleet.NodeStatus{fleet.Unknown, fleet.Up, fleet.Saturated, fleet.Cordoned, fleet.Down} {
		m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: prefix + "relays", Help: "Relays of the fleet, by status.", ConstLabels: prometheus.Labels{"status": string(status)},
		}, func() float64 { return countNodes(t, func(n fleet.NodeBrief) bool { return n.Status == status }) }))
	}
	for _, reason := range fleet.Reasons {
		m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: prefix + "relays_unfit", Help: "Relays of the fleet that cannot serve new viewers, by reason.", ConstLabels: prometheus.Labels{"reason": strings.ReplaceAll(string(reason), " ", "_")},
		}, func() float64 { return countNodes(t, func(n fleet.NodeBrief) bool { return n.Reason == reason }) }))
	}
	m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: prefix + "store_up", Help: "1 if the store can be read and written; checked every second.",
	}, func() float64 {
		if docs.Up() {
			return 1
		}
		return 0
	}))
}

// measure counts a call and its duration.
func (m *metrics) measure(ctx huma.Context, next func(huma.Context)) {
	began := time.Now()
	next(ctx)
	call := ctx.Operation().OperationID
	m.seconds.WithLabelValues(call).Observe(time.Since(began).Seconds())
	m.calls.WithLabelValues(call, strconv.Itoa(max(ctx.Status(), 200)/100)+"xx").Inc()
}

func countNodes(t *tracker.Tracker, of func(fleet.NodeBrief) bool) (n float64) {
	v, _ := t.Status(time.Now())
	for _, r := range v.Regions {
		for _, node := range r.Nodes {
			if of(node) {
				n++
			}
		}
	}
	return n
}

// deliveries registers the metrics of alert delivery.
func (m *metrics) deliveries(counts func() alert.Counts) {
	for outcome, n := range map[string]func(alert.Counts) uint64{
		"sent":    func(c alert.Counts) uint64 { return c.Sent },
		"retried": func(c alert.Counts) uint64 { return c.Retried },
		"dropped": func(c alert.Counts) uint64 { return c.Dropped },
	} {
		m.registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: prefix + "alert_deliveries_total", Help: "Deliveries of alerts to the channels, by outcome.", ConstLabels: prometheus.Labels{"outcome": outcome},
		}, func() float64 { return float64(n(counts())) }))
	}
}

// exposure registers the gauge of the streams that exposed returns.
func (m *metrics) exposure(exposed func(now time.Time) map[string]string) {
	m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: prefix + "exposed_streams", Help: "Streams that an outdated relay or archive opens to the tokens of a stream above them.",
	}, func() float64 { return float64(len(exposed(time.Now()))) }))
}

// trees registers the metrics of planned trees.
func (m *metrics) trees(s *planning.Service) {
	for routes, of := range map[string]func(apitypes.LinkCosts) float64{
		"planned":   func(c apitypes.LinkCosts) float64 { return c.Planned },
		"cheapest":  func(c apitypes.LinkCosts) float64 { return c.Cheapest },
		"from_home": func(c apitypes.LinkCosts) float64 { return c.FromHome },
	} {
		m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: prefix + "link_cost_per_hour", Help: "Hourly cost of the links between regions in the fleet file's currency, by choice of routes; 0 without cheapest_trees.", ConstLabels: prometheus.Labels{"routes": routes},
		}, func() float64 {
			if status := s.Status(); status != nil {
				return of(status.PerHour)
			}
			return 0
		}))
	}
	m.registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: prefix + "tree_plans_total", Help: "Plans of trees that this instance has issued.",
	}, func() float64 { return float64(s.Issued()) }))
}

// members registers the gauges of the services and of the streams that nobody records.
func (m *metrics) members(s *serviceAPI) {
	for _, status := range []fleet.NodeStatus{fleet.Unknown, fleet.Up, fleet.Down} {
		m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: prefix + "services", Help: "Ingests, archives, HLS servers and transcoders of the fleet, by status.", ConstLabels: prometheus.Labels{"status": string(status)},
		}, func() float64 {
			return float64(len(slices.DeleteFunc(s.rows(time.Now()), func(row fleet.Service) bool { return row.Status != status })))
		}))
	}
	m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: prefix + "unrecorded_streams", Help: "Live streams that should be recorded and are not, up to 100.",
	}, func() float64 { return float64(len(s.unrecordedStreams())) }))
}
