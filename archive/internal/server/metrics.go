package server

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/archive/internal/push"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/build"
)

// counts are the counters that no other package has.
type counts struct {
	refused, clips, apiFailures atomic.Uint64
	evictedClients              atomic.Uint64
	clipFailures                [len(clipFailures)]atomic.Uint64
}

// clipFailures are the reasons by which requests for clips are counted that were refused or broke off.
var clipFailures = [...]struct {
	reason string
	err    error
}{{"cuts", errCuts}, {"downloads", errDownloads}, {"memory", errMemory}, {"evicted", errEvicted}, {"unreadable", store.ErrUnreadable}}

func (c *counts) clipFailed(err error) {
	for i, f := range clipFailures {
		if errors.Is(err, f.err) {
			c.clipFailures[i].Add(1)
		}
	}
}

// Metric is a series of /metrics.
type Metric struct {
	Name, Help string
	Counter    bool
	Labels     []string

	read func(s *Server, put func(value float64, labels ...string))
}

type putFunc = func(value float64, labels ...string)

func gauge(name, help string, read func(*Server) int64) Metric {
	return Metric{Name: "moqmesh_archive_" + name, Help: help, read: func(s *Server, put putFunc) { put(float64(read(s))) }}
}

func counter(name, help string, of func(*Server) *atomic.Uint64) Metric {
	return Metric{Name: "moqmesh_archive_" + name, Help: help, Counter: true, read: func(s *Server, put putFunc) { put(float64(of(s).Load())) }}
}

// perDestination is a series with a value for each entry of push.to. Their numbers tell entries with the same host apart.
func perDestination(name, help string, isCounter bool, of func(push.Status) uint64) Metric {
	return Metric{"moqmesh_archive_push_" + name, help, isCounter, []string{"entry", "broadcast", "host"}, func(s *Server, put putFunc) {
		for i, d := range s.pusher.Status() {
			put(float64(of(d)), strconv.Itoa(i+1), d.Broadcast, strings.ToValidUTF8(d.Host, "?"))
		}
	}}
}

// Metrics lists the series of an archive.
var Metrics = slices.Concat([]Metric{
	{
		Name: "moqmesh_archive_build_info", Help: "Version of the program.", Labels: []string{"version"},
		read: func(_ *Server, put putFunc) { put(1, build.Read().Version) },
	},
	gauge("relays", "Relays that are connected.", func(s *Server) int64 { return int64(s.link.Sessions()) }),
	gauge("recording", "Broadcasts that are being recorded.", func(s *Server) int64 { return int64(s.recorder.Recording()) }),
	gauge("not_recording", "Broadcasts that are not recorded because of record.max_broadcasts, or the limit on tracks.", func(s *Server) int64 { return int64(s.recorder.Refused()) }),
}, storeMetrics, []Metric{
	gauge("replays", "Recordings that are announced at the relays.", func(s *Server) int64 { return int64(s.replays.Announced()) }),
	counter("fetches_total", "Groups that relays have asked for.", func(s *Server) *atomic.Uint64 { return &s.replays.Fetches }),
	counter("read_bytes_total", "Bytes that were read from chunks.", func(s *Server) *atomic.Uint64 { return &s.store.Counters.ReadBytes }),
	counter("clip_requests_total", "Requests for clips, or ranges of them, that were served.", func(s *Server) *atomic.Uint64 { return &s.counts.clips }),
	gauge("clip_downloads", "Requests for clips that are being answered.", func(s *Server) int64 { return s.clips.downloads.Used() }),
	gauge("clip_memory_bytes", "Memory that counts against clips.memory.", func(s *Server) int64 { return s.clips.memory.Used() + s.clips.buffers.Used() }),
	{
		Name: "moqmesh_archive_clip_failures_total", Counter: true, Labels: []string{"reason"},
		Help: "Requests for clips that were refused or broke off: cuts, downloads, memory, evicted or unreadable.",
		read: func(s *Server, put putFunc) {
			for i, f := range clipFailures {
				put(float64(s.counts.clipFailures[i].Load()), f.reason)
			}
		},
	},
	{
		Name: "moqmesh_archive_replay_limited_total", Counter: true, Labels: []string{"reason"},
		Help: "Times that an account was held to its share of replays: open or read (refused), or evicted.",
		read: func(s *Server, put putFunc) {
			put(float64(s.replays.RefusedOpens.Load()), "open")
			put(float64(s.replays.RefusedReads.Load()), "read")
			put(float64(s.replays.Evicted.Load()), "evicted")
		},
	},
	{
		Name: "moqmesh_archive_cache_dropped_groups_total", Counter: true, Help: "Recent groups that the largest accounts lost from a full cache.",
		read: func(s *Server, put putFunc) { put(float64(s.link.Dropped())) },
	},
	perDestination("sending", "1 while a destination gets its broadcast.", false, func(d push.Status) uint64 {
		if d.Sending {
			return 1
		}
		return 0
	}),
	perDestination("bytes_total", "Bytes of media that were sent to a destination.", true, func(d push.Status) uint64 { return d.Bytes }),
	perDestination("failures_total", "Connections to a destination that failed.", true, func(d push.Status) uint64 { return d.Failures }),
	counter("api_failures_total", "Requests to the control API that failed.", func(s *Server) *atomic.Uint64 { return &s.counts.apiFailures }),
	counter("connections_evicted_total", "Connections of the largest accounts that were closed at the limit.", func(s *Server) *atomic.Uint64 { return &s.counts.evictedClients }),
	counter("requests_refused_total", "HTTP requests that were answered with an error.", func(s *Server) *atomic.Uint64 { return &s.counts.refused }),
})

func (s *Server) collect(out chan<- prometheus.Metric) {
	for _, m := range Metrics {
		desc, kind := prometheus.NewDesc(m.Name, m.Help, m.Labels, nil), prometheus.GaugeValue
		if m.Counter {
			kind = prometheus.CounterValue
		}
		m.read(s, func(value float64, labels ...string) {
			out <- prometheus.MustNewConstMetric(desc, kind, value, labels...)
		})
	}
}
