// Command moqmesh-archive records broadcasts, replays them through the relays, cuts clips and restreams.
//
//	moqmesh-archive --connect https://relay.example/ --connect-token-file cluster.jwt --folder /var/lib/moqmesh/archive --record '**'
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"runtime/debug"
	"strings"
	"sync"
	"syscall"

	"github.com/moqmesh/moqmesh/internal/archive"
	"github.com/moqmesh/moqmesh/internal/archive/conf"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/notify"
	"github.com/moqmesh/moqmesh/internal/proc"
)

// gcPercent keeps the process near the size of its cache, which Go's default would double. Frames hold no pointers, so they are
// cheap to collect.
const gcPercent = 50

func main() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	proc.LimitHeap()
	reloads := make(chan os.Signal, 1)
	signal.Notify(reloads, syscall.SIGHUP)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the program at once
	os.Exit(run(ctx, os.Args[1:], reloads, os.Stdout, os.Stderr))
}

func load(args []string, validate func(conf.Config) config.Problems) (conf.Config, *config.Report, error) {
	cfg, report, err := conf.Schema().Load(config.Sources{Args: args, Env: os.LookupEnv, ReadFile: config.ReadFile},
		func(c *conf.Config, _ *config.Report) config.Problems { return validate(*c) })
	if stop, ok := errors.AsType[*config.Stop](err); ok && stop.Output == conf.Schema().Help() {
		usage, rest, _ := strings.Cut(stop.Output, "\n\n")
		stop.Output = usage + "\n" + commandsHelp + "\n" + rest
	}
	return cfg, report, err
}

// run is the program: it returns the exit status.
func run(ctx context.Context, args []string, reloads <-chan os.Signal, stdout, stderr io.Writer) int {
	if len(args) > 0 && commands[args[0]] != nil {
		return commands[args[0]].run(ctx, args[1:], stdout, stderr)
	}
	cfg, report, err := load(args, conf.Config.Validate)
	if err != nil {
		return config.Exit(err, stdout, stderr)
	}
	log, level := logging.New(stderr, cfg.Logging)
	for _, w := range append(report.Warnings, conf.Schema().Strays(os.Environ())...) {
		log.Warn("configuration", "warning", w)
	}
	s, err := archive.New(ctx, cfg, log)
	if err == nil {
		var following sync.WaitGroup
		serving, stop := context.WithCancel(ctx)
		following.Go(func() { reloader{s, cfg, args, log, level}.follow(serving, reloads) })
		notify.Tell(notify.Ready)
		err = s.Run(serving)
		stop()
		following.Wait()
	}
	if err != nil && ctx.Err() == nil {
		_, _ = fmt.Fprintln(stderr, "moqmesh-archive:", err)
		return 1
	}
	return 0
}

// reloader applies changes of the configuration to a running archive.
type reloader struct {
	server  *archive.Server
	started conf.Config
	args    []string
	log     *slog.Logger
	level   *slog.LevelVar
}

// follow reloads at each signal until ctx ends. A configuration that is wrong is logged, and the running one stays.
func (r reloader) follow(ctx context.Context, signals <-chan os.Signal) {
	for {
		select {
		case <-signals:
		case <-ctx.Done():
			notify.Tell(notify.Stopping)
			return
		}
		next, _, err := load(r.args, conf.Config.Validate)
		if err == nil {
			err = r.server.Reload(next)
		}
		if err != nil {
			r.log.Error("configuration refused; keeping the running one", "err", err)
			continue
		}
		r.level.Set(next.Logging.Level.Level())
		for _, change := range conf.Schema().Changes(r.started, next) {
			if !change.Live {
				r.log.Warn("setting needs a restart", "key", change.Key)
			}
		}
		r.log.Info("configuration reloaded")
	}
}
