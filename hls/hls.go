// Package hls is the program moqmesh-hls, which serves the live and recorded broadcasts of a relay as HLS and Low-Latency HLS.
package hls

import (
	"context"

	"github.com/moqmesh/moqmesh/hls/internal/server"
	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
)

// Main runs the program moqmesh-hls, and exits.
func Main() {
	service.Main(run)
}

// Settings describes the configuration to the programs of this module.
func Settings() service.Settings[server.Config] {
	return service.Settings[server.Config]{
		Schema:   server.Schema(build.Read().Version),
		What:     "an HLS server",
		Logging:  func(c server.Config) logging.Config { return c.Logging },
		Validate: validate,
		Check:    func(ctx context.Context, c server.Config) config.Problems { return c.CheckFiles(ctx) },
		Warnings: func(c server.Config) config.Problems { return expiry.Expired(c.Connect.Tokens()) },
		Advice:   server.Config.Advice,
		URLHint:  service.ConnectHint,
	}
}

func validate(c *server.Config, report *config.Report) config.Problems {
	_, c.Index.Chosen = report.Origins["index.own"]
	return c.Validate()
}

func run(ctx context.Context, p *service.Process) int {
	return service.Program[server.Config]{Settings: Settings(), Start: start}.Run(ctx, p)
}

func start(ctx context.Context, cfg server.Config, out service.Output) (service.Instance[server.Config], error) {
	s, err := server.New(ctx, cfg, out.Log)
	return service.Instance[server.Config]{Run: s.Run}, err
}
