// Package archive is the program moqmesh-archive, which records broadcasts, replays them through the relays, cuts clips and restreams.
package archive

import (
	"context"
	"os"
	"runtime/debug"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/server"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
)

// gcPercent keeps the process near the size of its cache, which Go's default would double. Frames hold no pointers, so they are
// cheap to collect.
const gcPercent = 50

// Main runs the program moqmesh-archive, and exits.
func Main() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	service.Main(run)
}

// Settings describes the configuration to the programs of this module.
func Settings() service.Settings[conf.Config] {
	return service.Settings[conf.Config]{
		Schema:   conf.Schema(),
		What:     "an archive",
		Logging:  func(c conf.Config) logging.Config { return c.Logging },
		Validate: func(c *conf.Config, _ *config.Report) config.Problems { return c.Validate() },
		Check: func(ctx context.Context, c conf.Config) config.Problems {
			return append(c.CheckFiles(ctx), c.CheckLimits()...)
		},
		Warnings: func(c conf.Config) config.Problems { return expiry.Expired(c.Connect.Tokens()) },
		Advice:   func(c conf.Config) config.Problems { return c.ServerTLS().Advice() },
		URLHint:  service.ConnectHint,
	}
}

func run(ctx context.Context, p *service.Process) int {
	if len(p.Args) > 0 && p.Args[0] == "probe" {
		p.Args = p.Args[1:]
		return probe(ctx, p)
	}
	if len(p.Args) > 0 && commands[p.Args[0]] != nil {
		command := commands[p.Args[0]]
		p.Args = p.Args[1:]
		return command.run(ctx, p)
	}
	return service.Program[conf.Config]{Settings: Settings(), Start: start}.Run(ctx, p)
}

func start(ctx context.Context, cfg conf.Config, out service.Output) (service.Instance[conf.Config], error) {
	s, err := server.New(ctx, cfg, out.Log)
	return service.Instance[conf.Config]{Run: s.Run, Reload: s.Reload}, err
}
