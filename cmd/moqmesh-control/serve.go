package main

import (
	"context"
	"log/slog"
	"os"
	"sync"

	"github.com/moqmesh/moqmesh/control"
	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/notify"
)

// serve runs the API until ctx ends.
func serve(ctx context.Context, p program, _ string, flags []string) error {
	cfg, report, err := conf.Load(flags, p.env, config.ReadFile)
	if err != nil {
		return err
	}
	log, _ := logging.New(p.err, cfg.Log)
	for _, w := range append(report.Warnings, conf.Strays(os.Environ())...) {
		log.Warn("configuration", "warning", w)
	}
	for _, h := range report.Hidden {
		log.Info("configuration", "warning", h)
	}
	s, err := control.New(ctx, cfg, log)
	if err != nil {
		return err
	}
	if err := s.Listen(); err != nil {
		s.Close()
		return err
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	wg.Go(func() { p.reload(ctx, s, log) })
	notify.Tell(notify.Ready)
	context.AfterFunc(ctx, func() { notify.Tell(notify.Stopping) })
	return s.Run(ctx)
}

// reload reloads the files on SIGHUP.
func (p program) reload(ctx context.Context, s *control.Server, log *slog.Logger) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.hangup:
			if err := s.Reload(ctx); err != nil {
				log.Error("reload failed; keeping the current configuration", "err", err)
			}
		}
	}
}
