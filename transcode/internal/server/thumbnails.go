package server

import (
	"cmp"
	"log/slog"
	"runtime"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
	"github.com/moqmesh/moqmesh/transcode/internal/sandbox"
	"github.com/moqmesh/moqmesh/transcode/internal/thumbnails"
)

// Thumbnails says which broadcasts get a thumbnail, and bounds the work for them.
type Thumbnails struct {
	Broadcasts ThumbnailMode `key:"broadcasts" help:"which broadcasts get one; auto = all if ffmpeg is fully isolated, and otherwise those that are transcoded"`
	Size       int           `key:"size" help:"pixels of the longer side; smaller video is not enlarged"`
	Interval   time.Duration `key:"interval" help:"how long a thumbnail is reused before the next request makes a new one"`
	Decoders   int           `key:"decoders" help:"ffmpeg processes for thumbnails at once, besides those for renditions; 0 = one for every four cores"`
	Queue      int           `key:"queue" help:"thumbnails that are awaited or being made at once, which accounts share; 0 = 64 for each decoder"`
}

// ThumbnailMode says which broadcasts get a thumbnail.
type ThumbnailMode string

const (
	thumbnailsAuto       ThumbnailMode = "auto"
	thumbnailsAll        ThumbnailMode = "all"
	thumbnailsTranscoded ThumbnailMode = "transcoded"
	thumbnailsNone       ThumbnailMode = "none"
)

// Choices lists the modes.
func (ThumbnailMode) Choices() []string {
	return []string{string(thumbnailsAuto), string(thumbnailsAll), string(thumbnailsTranscoded), string(thumbnailsNone)}
}

// within resolves auto. Accounts that may not transcode reach ffmpeg only if that is isolated.
func (m ThumbnailMode) within(p sandbox.Policy) ThumbnailMode {
	switch {
	case m != thumbnailsAuto:
		return m
	case slices.ContainsFunc(sandbox.Isolation, func(needed sandbox.Mechanism) bool { return !p.Has(needed) }):
		return thumbnailsTranscoded
	}
	return thumbnailsAll
}

var defaultThumbnails = Thumbnails{Broadcasts: thumbnailsAuto, Size: 640, Interval: 5 * time.Second}

const (
	coresPerDecoder = 4
	// queuePerDecoder is what a decoder gets through in a few seconds.
	queuePerDecoder = 64
)

func (t Thumbnails) decoders() int {
	return cmp.Or(t.Decoders, max(runtime.GOMAXPROCS(0)/coresPerDecoder, 1))
}

func (t Thumbnails) queue() int { return cmp.Or(t.Queue, queuePerDecoder*t.decoders()) }

func (t Thumbnails) validate() (found config.Problems) {
	found.AddIf(t.Size < 16 || t.Size > 1920, "thumbnails.size", "want 16 to 1920")
	found.AddIf(t.Interval < time.Second || t.Interval > time.Minute, "thumbnails.interval", "want 1s to 1m")
	found.AddIf(t.Decoders < 0 || t.Decoders > 256, "thumbnails.decoders", "want 1 to 256, or 0")
	found.AddIf(t.Queue < 0 || t.Queue > 100_000, "thumbnails.queue", "want 1 to 100000, or 0")
	return found
}

func (s *Server) newThumbnails(program ffmpeg.Program, log *slog.Logger) *thumbnails.Publisher {
	t := s.cfg.Thumbnails
	mode := t.Broadcasts.within(program.Sandbox)
	if t.Broadcasts == thumbnailsAuto && mode != thumbnailsAll {
		log.Info("only transcoded broadcasts get thumbnails, since the sandbox is incomplete", "cure", "set thumbnails.broadcasts")
	}
	selects := func(broadcast string) bool {
		_, transcoded := s.selects(broadcast)
		return mode == thumbnailsAll || mode == thumbnailsTranscoded && transcoded
	}
	return thumbnails.New(thumbnails.Config{
		Origin: s.link.Origin, Render: thumbnails.Renderer(program), Size: t.Size, Interval: t.Interval,
		Decoders: t.decoders(), Queue: t.queue(), Cost: s.cfg.Cost, Select: selects, Shortages: &s.shortages, Log: log,
	})
}

// thumbnailRefusals returns a counter for each reason.
func (s *Server) thumbnailRefusals(opts prometheus.Opts) (all []prometheus.Collector) {
	for _, reason := range thumbnail.Refusals {
		opts.ConstLabels = prometheus.Labels{"reason": string(reason)}
		all = append(all, prometheus.NewCounterFunc(prometheus.CounterOpts(opts), func() float64 { return float64(s.thumbnails.Refused(reason)) }))
	}
	return all
}
