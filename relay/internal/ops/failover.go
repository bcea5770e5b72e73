package ops

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/relay/topology"
)

var protectedDesc = series("protected_broadcasts", "Broadcasts with readers that are to be protected: \"protected\", or why they have one route only.", "state")

var (
	paidDesc     = series("route_cost_paid", "Sum of what the relay pays for the routes of broadcasts with readers.")
	cheapestDesc = series("route_cost_cheapest", "What that sum would be on the cheapest known routes, healthy or not.")
	overpaidDesc = series("overpaid_broadcasts", "Broadcasts that cost more than their cheapest known route.")
)

// switchLines is how many switches of one cause are logged in a row. A dead link moves all its broadcasts.
const switchLines = 20

// failover logs and counts switches of routes, and shows which broadcasts are protected and what they cost.
type failover struct {
	*Relay
	switches *prometheus.CounterVec
	gaps     prometheus.Histogram
	orphans  prometheus.Counter
	lines    throttle.Lines
}

// watchSwitches returns the collector. Its origin reports to it from now on.
func watchSwitches(r *Relay) *failover {
	f := &failover{
		Relay: r,
		switches: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: prefix + "route_switches_total", Help: "Times that a broadcast with readers has changed its route.",
		}, []string{"reason"}),
		gaps: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: prefix + "route_switch_gap_seconds", Help: "Longest time around a switch in which a broadcast got no further, to 0.1 s.",
			Buckets: []float64{0, 0.1, 0.3, 0.5, 0.7, 1, 2, 5},
		}),
		orphans: prometheus.NewCounter(prometheus.CounterOpts{
			Name: prefix + "orphan_timeouts_total", Help: "Broadcasts with readers that were closed after 10 s without a route and without data.",
		}),
		lines: throttle.Lines{Every: time.Second, Burst: switchLines},
	}
	for cause := range route.Causes {
		f.switches.WithLabelValues(cause.String())
	}
	r.Origin.OnSwitch(f.switched)
	r.Origin.OnOrphanTimeout(f.orphanTimedOut)
	return f
}

func (f *failover) orphanTimedOut(path string) {
	f.orphans.Inc()
	if skipped, ok := f.lines.Allow(time.Now(), "orphan", ""); ok {
		f.Log.Info("broadcast closed: no route and no data", "broadcast", path, "skipped", skipped)
	}
}

func (f *failover) switched(s moq.Switch) {
	f.switches.WithLabelValues(s.Cause.String()).Inc()
	f.gaps.Observe(s.Gap.Seconds())
	skipped, ok := f.lines.Allow(time.Now(), s.Cause.String(), "")
	if !ok {
		return
	}
	named := topology.SwitchOf(topology.Relay{Node: f.node(), Origin: f.Origin, Links: f.Cluster.Links(), Nodes: f.Cluster.Nodes()}, s)
	log := f.Log.With("broadcast", s.Path, "reason", named.Reason, "from", named.Old(), "to", named.New(),
		"gap", s.Gap, "resumed", s.Resumed, "skipped", skipped)
	switch s.Cause {
	case route.CauseBetter, route.CauseLeaving, route.CauseLoop, route.CausePublisher:
		log.Info("route switched")
	default:
		log.Warn("route switched")
	}
}

// Describe sends nothing, as that of collector.
func (f *failover) Describe(chan<- *prometheus.Desc) {}

// Collect implements [prometheus.Collector].
func (f *failover) Collect(ch chan<- prometheus.Metric) {
	f.switches.Collect(ch)
	f.gaps.Collect(ch)
	f.orphans.Collect(ch)
	f.collectBills(ch)
	counts := f.Origin.Protections()
	for state := route.Protected; state <= route.Unsettled; state++ {
		ch <- gauge(protectedDesc, float64(counts[state]), strings.ReplaceAll(state.String(), " ", "_"))
	}
}

func (f *failover) collectBills(ch chan<- prometheus.Metric) {
	var paid, cheapest, overpaid float64
	for _, b := range f.Origin.Bills() {
		paid += float64(b.Paid)
		cheapest += float64(b.Cheapest)
		if b.Paid > b.Cheapest {
			overpaid++
		}
	}
	ch <- gauge(paidDesc, paid)
	ch <- gauge(cheapestDesc, cheapest)
	ch <- gauge(overpaidDesc, overpaid)
}
