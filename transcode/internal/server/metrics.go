package server

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/transcode/internal/sandbox"
)

// MetricPrefix begins the name of each series.
const MetricPrefix = "moqmesh_transcode_"

// Metrics are the series of a transcoder, besides those of Go and of the process. The names of counters end in _total.
var Metrics = []struct {
	Name, Help string
	read       func(*Server) int64
}{
	{"build_info", "Version of the program, in the label version.", func(*Server) int64 { return 1 }},
	{"sandbox", "1 if ffmpeg runs with the mechanism in the label mechanism, and 0 if not.", nil},
	{"relays", "Relays that are connected.", func(s *Server) int64 { return int64(s.link.Sessions()) }},
	{"offers", "Broadcasts that the worker has taken, or stands by for.", func(s *Server) int64 { return s.worker.Offers.Load() }},
	{"catalogs", "Broadcasts whose catalog of renditions it serves.", func(s *Server) int64 { return s.worker.Jobs.Load() }},
	{"broadcasts", "Broadcasts that it has taken. It encodes a rendition of each.", func(s *Server) int64 { return s.worker.Encoded.Load() }},
	{"broadcasts_limit", "Broadcasts that it can take. Without limits.broadcasts, this is an estimate from the pixel rate that is free.", func(s *Server) int64 { return s.worker.BroadcastLimit() }},
	{"pixel_rate", "Pixels a second that its encoders decode and encode.", func(s *Server) int64 { return s.worker.PixelRate() }},
	{"pixel_rate_limit", "Pixels a second that they may.", func(s *Server) int64 { return s.cfg.Limits.pixelRate() }},
	{"pixel_refusals_total", "Renditions that were left out because of that limit.", func(s *Server) int64 { return s.worker.LoadsRefused.Load() }},
	{"pixel_evictions_total", "Renditions that were ended to leave another account its share of it.", func(s *Server) int64 { return s.worker.LoadsEvicted.Load() }},
	{"encoders", "Renditions that are being encoded.", func(s *Server) int64 { return s.worker.Encoders.Load() }},
	{"refusals_total", "Requests that reached it while it was full.", func(s *Server) int64 { return s.worker.Refused.Load() }},
	{"evictions_total", "Broadcasts that lost their slot to another account.", func(s *Server) int64 { return s.worker.Evicted.Load() }},
	{"memory_bytes", "Memory that renditions have reserved for ffmpeg.", func(s *Server) int64 { return s.worker.Reserved() }},
	{"memory_limit_bytes", "Memory that they can reserve.", func(s *Server) int64 { return s.memory }},
	{"memory_refusals_total", "Renditions that were left out for lack of memory.", func(s *Server) int64 { return s.worker.RenditionsRefused.Load() }},
	{"memory_evictions_total", "Renditions that were ended to free memory.", func(s *Server) int64 { return s.worker.RenditionsEvicted.Load() }},
	{"failures_total", "Times that an encoder failed, or lost its source.", func(s *Server) int64 { return s.worker.Failures.Load() }},
	{"skipped_groups_total", "Groups that encoders left out or cut short.", func(s *Server) int64 { return s.worker.Skipped.Load() }},
	{"thumbnail_offers", "Broadcasts whose thumbnail it offers.", func(s *Server) int64 { return s.thumbnails.Offers.Load() }},
	{"thumbnail_queue", "Thumbnails that are awaited or being made.", func(s *Server) int64 { return s.thumbnails.Queued() }},
	{"thumbnail_queue_limit", "Thumbnails that can be.", func(s *Server) int64 { return int64(s.cfg.Thumbnails.queue()) }},
	{"thumbnails_total", "Thumbnails that it has made.", func(s *Server) int64 { return s.thumbnails.Made.Load() }},
	{"thumbnail_refusals_total", "Thumbnails that it has not made, by the label reason: no_video, unsupported, no_key_frame, undecodable or busy.", nil},
}

func (s *Server) collectors() (all []prometheus.Collector) {
	for _, m := range Metrics {
		opts, read := prometheus.Opts{Name: MetricPrefix + m.Name, Help: m.Help}, func() float64 { return float64(m.read(s)) }
		if m.Name == "sandbox" {
			all = append(all, s.sandboxGauges(opts))
			continue
		}
		if m.Name == "thumbnail_refusals_total" {
			all = append(all, s.thumbnailRefusals(opts)...)
			continue
		}
		if m.Name == "build_info" {
			opts.ConstLabels = prometheus.Labels{"version": build.Read().Version}
		}
		if strings.HasSuffix(m.Name, "_total") {
			all = append(all, prometheus.NewCounterFunc(prometheus.CounterOpts(opts), read))
		} else {
			all = append(all, prometheus.NewGaugeFunc(prometheus.GaugeOpts(opts), read))
		}
	}
	return all
}

func (s *Server) sandboxGauges(opts prometheus.Opts) prometheus.Collector {
	gauges := prometheus.NewGaugeVec(prometheus.GaugeOpts(opts), []string{"mechanism"})
	for _, m := range sandbox.All {
		gauge := gauges.WithLabelValues(string(m))
		if s.sandbox.Has(m) {
			gauge.Set(1)
		}
	}
	return gauges
}
