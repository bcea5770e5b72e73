package ops

import "github.com/prometheus/client_golang/prometheus"

var renewalsDesc = series("token_renewals_total", "New tokens presented in open sessions: renewed, or the code of the refusal.", "result")

func (c collector) collectRenewals(ch chan<- prometheus.Metric) {
	c.Sessions.Renewals.Each(func(result string, n uint64) { ch <- counter(renewalsDesc, n, result) })
}
