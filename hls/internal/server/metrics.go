package server

import (
	"net/http"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/hls/internal/live"
	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/internal/build"
)

var (
	kindNames = [...]string{message.MultivariantFile: "multivariant", message.MediaPlaylistFile: "playlist", message.InitFile: "init", message.SegmentFile: "segment", message.PartFile: "part", message.ThumbnailFile: "thumbnail"}
	statuses  = [...]int{http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusBadGateway, http.StatusServiceUnavailable}
)

// counts are the counters of a Service.
type counts struct {
	served         [len(kindNames)]atomic.Uint64
	errors         [len(statuses)]atomic.Uint64
	refused, bytes atomic.Uint64
	full, evicted  atomic.Uint64
	evictedClients atomic.Uint64
	open           atomic.Int64
	dropped        func() uint64 // see relaylink.Link.Dropped; nil = there is no link
}

func (c *counts) failed(status int) { c.errors[slices.Index(statuses[:], status)].Add(1) }

// Metric describes a series.
type Metric struct {
	Name, Label, Help string
	Counter           bool
	read              func(s *Service, put func(value float64, label ...string))
}

// Metrics are the series of a server, besides those of Go and of the process.
var Metrics = []Metric{
	{"moqmesh_hls_build_info", "version", "Version of the program.", false, func(_ *Service, put func(float64, ...string)) {
		put(1, build.Read().Version)
	}},
	{"moqmesh_hls_ready", "", "1 while a relay is connected.", false, func(s *Service, put func(float64, ...string)) {
		if s.host.Ready() == nil {
			put(1)
		} else {
			put(0)
		}
	}},
	{"moqmesh_hls_broadcasts", "kind", "Broadcasts that are being served: live, own_index (live, and cut by this server), ended or recorded.", false, countRuns},
	{"moqmesh_hls_responses_total", "kind", "Files that were served: multivariant, playlist, init, segment, part or thumbnail.", true, func(s *Service, put func(float64, ...string)) {
		for kind, name := range kindNames {
			put(float64(s.counts.served[kind].Load()), name)
		}
	}},
	{"moqmesh_hls_errors_total", "status", "Requests that were answered with an error.", true, func(s *Service, put func(float64, ...string)) {
		for i, status := range statuses {
			put(float64(s.counts.errors[i].Load()), strconv.Itoa(status))
		}
	}},
	{"moqmesh_hls_refusals_total", "", "Requests that were refused for their token or secret.", true, func(s *Service, put func(float64, ...string)) {
		put(float64(s.counts.refused.Load()))
	}},
	{"moqmesh_hls_open_requests", "", "Requests that are waiting or being answered.", false, func(s *Service, put func(float64, ...string)) {
		put(float64(s.counts.open.Load()))
	}},
	{"moqmesh_hls_sent_bytes_total", "", "Bytes of playlists and media.", true, func(s *Service, put func(float64, ...string)) {
		put(float64(s.counts.bytes.Load()))
	}},
	{"moqmesh_hls_takeovers_total", "playlists", "Changes of publisher, by what happened to the live playlists: continued or ended.", true, func(s *Service, put func(float64, ...string)) {
		put(float64(s.host.Counts.Takeovers.Load()), "continued")
		put(float64(s.host.Counts.Misfits.Load()), "ended")
	}},
	{"moqmesh_hls_lost_segments_total", "", "Segments that the index lists and that this server could not get.", true, func(s *Service, put func(float64, ...string)) {
		put(float64(s.host.Counts.Lost.Load()))
	}},
	{"moqmesh_hls_audio_left_out_total", "", "Audio renditions that a recording's index.m3u8 was served without, since the player may not decode them.", true, func(s *Service, put func(float64, ...string)) {
		put(float64(s.host.Counts.AudioLeftOut.Load()))
	}},
	{"moqmesh_hls_runs_left_out_total", "reason", "Runs that the playlists of a recorded timeline lack: no_index, unavailable, or codec (they precede a change of codec).", true, func(s *Service, put func(float64, ...string)) {
		put(float64(s.host.Counts.UnindexedRuns.Load()), "no_index")
		put(float64(s.host.Counts.UnavailableRuns.Load()), "unavailable")
		put(float64(s.host.Counts.IncompatibleRuns.Load()), "codec")
	}},
	{"moqmesh_hls_events_left_out_total", "reason", "Timed events that playlists lack: limit, invalid, or unreadable (the rest of a recorded track).", true, func(s *Service, put func(float64, ...string)) {
		put(float64(s.host.Counts.RefusedEvents.Load()), "limit")
		put(float64(s.host.Counts.InvalidEvents.Load()), "invalid")
		put(float64(s.host.Counts.UnreadableEvents.Load()), "unreadable")
	}},
	{"moqmesh_hls_limited_total", "reason", "Times that an account was held to its share: refused (a request) or evicted (a broadcast, or a file being sent).", true, func(s *Service, put func(float64, ...string)) {
		put(float64(s.counts.full.Load()), "refused")
		put(float64(s.counts.evicted.Load()), "evicted")
	}},
	{"moqmesh_hls_connections_evicted_total", "", "Connections of the largest accounts that were closed at the limit.", true, func(s *Service, put func(float64, ...string)) {
		put(float64(s.counts.evictedClients.Load()))
	}},
	{"moqmesh_hls_cache_dropped_groups_total", "", "Recent groups that the largest accounts lost from a full cache.", true, func(s *Service, put func(float64, ...string)) {
		if s.counts.dropped != nil {
			put(float64(s.counts.dropped()))
		}
	}},
	{"moqmesh_hls_memory_bytes", "", "Memory that counts against limits.memory.", false, func(s *Service, put func(float64, ...string)) {
		put(float64(s.host.Cache.Size()))
	}},
}

func countRuns(s *Service, put func(float64, ...string)) {
	n := map[string]float64{"live": 0, "own_index": 0, "ended": 0, "recorded": 0}
	for _, p := range s.all() {
		st, isLive := p.(*live.Stream)
		switch {
		case !isLive:
			n["recorded"]++
		case st.Status().Ended:
			n["ended"]++
		case st.Status().OwnIndex:
			n["own_index"]++
		default:
			n["live"]++
		}
	}
	for kind, count := range n {
		put(count, kind)
	}
}

// collector reads the metrics of a service when they are asked for.
type collector struct{ s *Service }

func (c collector) Describe(out chan<- *prometheus.Desc) { prometheus.DescribeByCollect(c, out) }

func (c collector) Collect(out chan<- prometheus.Metric) {
	for _, m := range Metrics {
		var labels []string
		if m.Label != "" {
			labels = []string{m.Label}
		}
		kind, desc := prometheus.GaugeValue, prometheus.NewDesc(m.Name, m.Help, labels, nil)
		if m.Counter {
			kind = prometheus.CounterValue
		}
		m.read(c.s, func(value float64, label ...string) {
			out <- prometheus.MustNewConstMetric(desc, kind, value, label...)
		})
	}
}
