// Command moqmesh-relay runs one relay.
//
//	moqmesh-relay [FILE.toml] [flags]
//
// SIGINT and SIGTERM drain it, a second one ends it at once, SIGHUP reads the
// configuration again.
package main

import (
	"context"

	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/relay"
	"github.com/moqmesh/moqmesh/relay/conf"
)

func main() {
	proc.RelaxTimers()
	go tuneHeap(context.Background())
	service.Main(run)
}

func run(ctx context.Context, p *service.Process) int {
	return service.Program[conf.Relay]{Settings: conf.Settings(), Start: start, WatchFile: true}.Run(ctx, p)
}

func start(ctx context.Context, cfg conf.Relay, out service.Output) (none service.Instance[conf.Relay], err error) {
	if err := conf.MissingFiles(cfg).Err(); err != nil {
		return none, err
	}
	r, err := relay.New(cfg, relay.Options{Log: out.Log, Level: out.Level})
	if err != nil {
		return none, err
	}
	kill, abort := context.WithCancel(context.WithoutCancel(ctx))
	run := func(ctx context.Context) error { return r.Run(ctx, kill) }
	return service.Instance[conf.Relay]{Run: run, Abort: abort, Reload: r.Reload, LogsChanges: true}, r.Listen(kill)
}
