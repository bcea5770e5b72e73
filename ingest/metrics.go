package ingest

import (
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/internal/build"
)

func series(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("moqmesh_ingest_"+name, help, labels, nil)
}

func encoderSeries(name, help string, labels ...string) *prometheus.Desc {
	return series("encoder_"+name, help, append([]string{"root", "broadcast", "cost", "kind"}, labels...)...)
}

var (
	buildInfo     = series("build_info", "Version of the program.", "version")
	encoderCount  = series("encoders", "Encoders and cameras that publish.")
	failureCount  = series("failures_total", "Connections that were refused or lost.")
	limitedCount  = series("limited_total", "Encoders that were refused or closed at a limit.", "limit")
	slotsUsed     = series("slots", "Broadcasts that hold a slot, including those that wait for their encoder.")
	slotLimit     = series("slots_limit", "Broadcasts that the ingest takes.")
	memoryUsed    = series("memory_bytes", "Memory that broadcasts hold.")
	memoryLimit   = series("memory_limit_bytes", "Memory that broadcasts may hold.")
	encoderBytes  = encoderSeries("bytes_total", "Bytes of media since it connected.")
	encoderRate   = encoderSeries("bits_per_second", "Bitrate of its media over the last 10 s.")
	encoderKeys   = encoderSeries("key_interval_seconds", "Time between its last two key frames; 0 = unknown.")
	encoderLost   = encoderSeries("lost_packets_total", "Packets that were lost and not repaired.")
	encoderRelays = encoderSeries("relays", "Relays at which its broadcast is announced.")
	encoderWarned = encoderSeries("warnings_total", "Warnings about what it sends.", "warning")
)

// collector reads the metrics of a server when they are asked for.
type collector struct{ s *Server }

// Describe names no series: they come and go.
func (collector) Describe(chan<- *prometheus.Desc) {}

func (c collector) Collect(out chan<- prometheus.Metric) {
	const gauge, counter = prometheus.GaugeValue, prometheus.CounterValue
	put := func(d *prometheus.Desc, kind prometheus.ValueType, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, kind, value, labels...)
	}
	all := c.s.encoders(time.Now())
	put(buildInfo, gauge, 1, build.Read().Version)
	put(encoderCount, gauge, float64(len(all)))
	put(failureCount, counter, float64(c.s.failures.Load()))
	for i, name := range limitNames {
		put(limitedCount, counter, float64(c.s.limited[i].Load()), name)
	}
	slots, memory := c.s.room.used()
	put(slotsUsed, gauge, float64(slots))
	put(slotLimit, gauge, float64(c.s.room.slotLimit))
	put(memoryUsed, gauge, float64(memory))
	put(memoryLimit, gauge, float64(c.s.room.memoryLimit))
	seen := make(map[[4]string]bool) // two stream keys can lead to one name at different origins, and a double fails the scrape
	for _, e := range all {
		id := [4]string{strings.ToValidUTF8(e.Root, "?"), strings.ToValidUTF8(e.Broadcast, "?"), strconv.FormatUint(e.Cost, 10), e.Kind}
		if seen[id] {
			continue
		}
		seen[id] = true
		put(encoderBytes, counter, float64(e.Bytes), id[:]...)
		put(encoderRate, gauge, float64(e.Bitrate), id[:]...)
		put(encoderKeys, gauge, e.KeyInterval, id[:]...)
		put(encoderLost, counter, float64(e.Lost), id[:]...)
		put(encoderRelays, gauge, float64(e.Relays), id[:]...)
		kinds := make(map[string]uint64)
		for _, w := range e.Warnings {
			kinds[w.Kind] += w.Count
		}
		for kind, n := range kinds {
			put(encoderWarned, counter, float64(n), append(id[:], kind)...)
		}
	}
}
