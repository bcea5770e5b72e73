// Package transcode is the program moqmesh-transcode, which makes renditions of live broadcasts with the system's ffmpeg.
package transcode

import (
	"context"
	"os"
	"runtime/debug"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/transcode/internal/server"
)

// Main runs the program moqmesh-transcode, and exits.
func Main() {
	proc.RelaxTimers()
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(server.OwnMemory(proc.Budget())) // the rest is for ffmpeg
	}
	service.Main(run)
}

// Settings describes the configuration to the programs of this module.
func Settings() service.Settings[server.Config] {
	return service.Settings[server.Config]{
		Schema:   server.Schema(build.Read().Version),
		What:     "a transcoder",
		Logging:  func(c server.Config) logging.Config { return c.Logging },
		Validate: func(c *server.Config, _ *config.Report) config.Problems { return c.Validate() },
		Check:    func(ctx context.Context, c server.Config) config.Problems { return c.CheckFiles(ctx) },
		Warnings: func(c server.Config) config.Problems { return expiry.Expired(c.Connect.Tokens()) },
		URLHint:  service.ConnectHint,
	}
}

func run(ctx context.Context, p *service.Process) int {
	return service.Program[server.Config]{Settings: Settings(), Start: start}.Run(ctx, p)
}

func start(ctx context.Context, cfg server.Config, out service.Output) (service.Instance[server.Config], error) {
	s, err := server.New(ctx, cfg, out.Log)
	return service.Instance[server.Config]{Run: s.Run}, err
}
