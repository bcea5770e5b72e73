package control

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// conditions registers the gauge of the conditions. Each code also has a series without a part, so it is never absent.
func (m *metrics) conditions(overview func(now time.Time) (fleet.Overview, bool)) {
	desc := prometheus.NewDesc(prefix+"conditions", "Conditions that hold now, by code and by the part that has them.",
		[]string{"code", "severity", "region", "node", "key"}, nil)
	m.registry.MustRegister(prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		counts := make(map[[5]string]float64)
		for _, k := range condition.Kinds {
			counts[[5]string{string(k.Code), string(k.Severity)}] = 0
		}
		v, _ := overview(time.Now()) // it has the conditions also without a fleet file
		for _, c := range v.Conditions {
			counts[[5]string{string(c.Code), string(c.Severity), c.Region, c.Node, c.Key}]++
		}
		for labels, count := range counts {
			out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, count, labels[:]...)
		}
	}))
}
