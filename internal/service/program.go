package service

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/hostcheck"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/notify"
)

// Program is a long-lived program with the configuration C.
type Program[C any] struct {
	Settings[C]
	// Start reads files and opens listeners. If its error is [config.Problems], they are shown with their places.
	Start func(context.Context, C, Output) (Instance[C], error)
	// WatchFile reloads the configuration when its file changes, and not only on SIGHUP.
	WatchFile bool
}

// Output is where a program writes.
type Output struct {
	Log    *slog.Logger
	Level  *slog.LevelVar // of Log
	Stdout io.Writer
}

// Instance is a program that has started. Only Run is required.
type Instance[C any] struct {
	// Run serves until its context ends, and then stops gracefully.
	Run func(context.Context) error
	// Abort makes Run return at once, after a second signal. Without it that signal kills the process.
	Abort func()
	// Reload applies the live settings of a valid configuration, all or none. The log level needs no Reload.
	Reload func(C) error
	// LogsChanges says that Reload logs which settings have changed.
	LogsChanges bool
	// ReloadFiles reads keys and certificates again, on each SIGHUP.
	ReloadFiles func(context.Context) error
}

// Run runs the program until ctx ends. It returns the exit status: 0 = done, 1 = failed, 2 = wrong usage.
func (p Program[C]) Run(ctx context.Context, process *Process) int {
	var content []byte
	cfg, report, err := p.load(process, func(name string) (_ []byte, err error) {
		content, err = config.ReadFile(name)
		return content, err
	})
	if err != nil {
		return config.Exit(err, process.Stdout, process.Stderr)
	}
	log, level := logging.New(process.Stderr, p.Logging(cfg))
	for _, warning := range append(report.Warnings, p.Schema.Strays(process.Environ)...) {
		log.Warn("configuration", "warning", warning)
	}
	for _, hidden := range report.Hidden {
		log.Info("configuration", "warning", hidden)
	}
	if p.Demand != nil {
		warnOfHost(log, p.Demand(cfg))
	}

	instance, err := p.Start(ctx, cfg, Output{Log: log, Level: level, Stdout: process.Stdout})
	if problems, ok := err.(config.Problems); ok {
		return config.Exit(report.Locate(problems), process.Stdout, process.Stderr)
	}
	if err == nil {
		r := &reloader[C]{settings: p.Settings, instance: instance, process: process, log: log, level: level, started: cfg, current: cfg}
		if p.WatchFile {
			r.file, r.firstContent = report.File, content
		}
		err = serve(ctx, r)
	} else if ctx.Err() != nil {
		return 0 // a signal has cut the start short
	}
	if err == nil || ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return 0
	}
	_, _ = fmt.Fprintf(process.Stderr, "%s: %v\n", p.Schema.Program(), err)
	return 1
}

// serve runs an instance beside its reloader, and keeps systemd informed.
func serve[C any](ctx context.Context, r *reloader[C]) error {
	if r.instance.Abort != nil {
		r.process.abort.Store(&r.instance.Abort)
	}
	var background sync.WaitGroup
	defer background.Wait()
	running, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	defer stop(nil)
	notify.Tell(notify.Ready)
	defer context.AfterFunc(ctx, func() {
		r.log.Info("shutdown signal received; draining sessions (signal again to exit immediately)")
		notify.Tell(notify.Stopping)
		if Restarting(ctx) {
			stop(errRestart)
		}
		stop(nil)
	})()
	reloading, done := context.WithCancel(context.WithoutCancel(ctx)) // also during a long drain
	defer done()
	background.Go(func() { r.run(reloading) })
	return r.instance.Run(running)
}

// warnOfHost says which limits of the operating system are too low.
func warnOfHost(log *slog.Logger, demand hostcheck.Demand) {
	readings, err := hostcheck.Read()
	if err != nil {
		log.Debug("host check", "err", err)
	}
	for _, f := range hostcheck.Evaluate(readings, demand) {
		log.Warn("host limit", "check", f.Check, "found", f.Text, "cure", f.Cure)
	}
}
