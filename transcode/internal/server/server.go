// Package server joins a worker to its relays and to the control API.
package server

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/service/apilink"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/service/relaylink"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/token"
	"github.com/moqmesh/moqmesh/transcode/internal/ladder"
	"github.com/moqmesh/moqmesh/transcode/internal/sandbox"
	"github.com/moqmesh/moqmesh/transcode/internal/thumbnails"
	"github.com/moqmesh/moqmesh/transcode/internal/worker"
)

// Server is the program.
type Server struct {
	cfg        Config
	sandbox    sandbox.Policy // that ffmpeg runs in
	patterns   token.Patterns
	rules      atomic.Pointer[apitypes.TranscodeRules] // nil = the control API has not answered
	link       *relaylink.Link
	usage      *httpgate.Gate
	worker     *worker.Worker
	thumbnails *thumbnails.Publisher
	api        *apilink.Link
	expiry     expiry.Watch
	memory     int64 // bytes for all ffmpeg processes
	shortages  quota.Shortages
	ports      httpserve.Group
}

// New reads the files of a valid configuration, tries its encoder, and opens its listener. The caller must call Run.
func New(ctx context.Context, cfg Config, log *slog.Logger) (_ *Server, err error) {
	program, problems := cfg.tryFFmpeg(ctx)
	if problems != nil {
		return nil, problems
	}
	program.report(log)
	s := &Server{cfg: cfg, sandbox: program.Sandbox}
	s.patterns, _ = token.ParsePatterns(cfg.Broadcasts)
	steps, _ := ladder.Parse(cfg.Ladder)
	budget := proc.Budget()
	s.memory = cfg.Limits.encoderMemory(budget)
	s.link, err = relaylink.New(ctx, cfg.Connect, relaylink.Options{
		Publishes: true, CacheBytes: budget / 16, CacheCeiling: budget / 6, Log: log,
		CacheFull: func(account string) { s.shortages.Note(time.Now(), "cache", account) },
	})
	if err != nil {
		return nil, err
	}
	if cfg.Connect.TokenFile == "" && cfg.Connect.TLS.Cert == "" {
		log.Warn("no credentials: relays ignore renditions unless they count this worker as a member of the cluster",
			"cure", "set connect.token_file or connect.tls.cert")
	}
	if s.usage, err = httpgate.New(ctx, httpgate.Auth{}, cfg.SessionLog, log); err != nil {
		return nil, err
	}
	s.worker = worker.New(worker.Config{
		Origin: s.link.Origin, Program: program.Program, Ladder: steps, Cost: cfg.Cost, Slots: cfg.Limits.Broadcasts, Pixels: cfg.Limits.pixelRate(),
		Memory: s.memory, Linger: cfg.Linger, Select: s.selects, Meter: s.meter, Shortages: &s.shortages, Log: log,
	})
	s.thumbnails = s.newThumbnails(program.Program, log)
	s.api, err = apilink.New(cfg.Member, s.asService(log))
	if err != nil {
		return nil, err
	}
	log.Info("transcoder started", "limit", cfg.Limits.pixelRate(), "bytes", s.memory, "cost", cfg.Cost)
	s.expiry = expiry.Watch{Log: log, List: s.link.Credentials}
	monitoring := httpserve.Monitoring(func(context.Context) error { return s.ready() }, append(s.collectors(), s.expiry)...)
	s.ports, err = httpserve.Listen(ctx, log, httpserve.InternalPort(cfg.InternalListen, monitoring))
	return s, err
}

// Run works until ctx ends or the listener fails.
func (s *Server) Run(ctx context.Context) error {
	defer s.api.Start(ctx)()
	var background sync.WaitGroup
	defer background.Wait()
	lasting, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop() // after the last encoder
	background.Go(func() { s.link.Run(lasting) })
	background.Go(func() { s.usage.Run(lasting) })
	return s.ports.Run(ctx, s.expiry.Run, func(ctx context.Context) error {
		s.worker.Run(ctx)
		return nil
	}, func(ctx context.Context) error {
		s.thumbnails.Run(ctx)
		return nil
	})
}
