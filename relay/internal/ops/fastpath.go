package ops

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/moq/transport"
)

var (
	fastPacketsDesc = series("fast_path_packets_total",
		"QUIC packets that the fast path has sent or received, and the plain acknowledgements that it has applied.", "kind")
	fastExitsDesc = series("fast_path_exits_total", "Times that the fast path has left work to the QUIC library.", "reason")
)

// collectFastPath reports the counts of the whole process.
func collectFastPath(ch chan<- prometheus.Metric) {
	work, exits := transport.FastPathCounts()
	for kind, n := range work {
		ch <- counter(fastPacketsDesc, n, kind)
	}
	for reason, n := range exits {
		ch <- counter(fastExitsDesc, n, reason)
	}
}
