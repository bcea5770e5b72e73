package meter

import (
	"context"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// Main runs the program moqmesh-meter, and exits.
func Main() { service.Main(run) }

// Settings describes the configuration to the programs of this module.
func Settings() service.Settings[Config] {
	return service.Settings[Config]{
		Schema: config.New(Default(), config.Options{
			Program: "moqmesh-meter", Version: build.Read().Version, Prefix: "MOQMESH_METER_",
			Summary: "moqmesh-meter is the agent of the control API beside a relay.",
		}),
		What:     "an agent",
		Logging:  func(c Config) logging.Config { return c.Logging },
		Validate: func(c *Config, _ *config.Report) config.Problems { return c.Validate() },
		Check:    checkFiles,
		URLHint:  func(string) string { return "give the control API as --api URL" },
	}
}

func run(ctx context.Context, p *service.Process) int {
	return service.Program[Config]{Settings: Settings(), Start: startProgram}.Run(ctx, p)
}

func startProgram(ctx context.Context, cfg Config, out service.Output) (service.Instance[Config], error) {
	for _, at := range cfg.InClear() {
		out.Log.Warn("the meter key is sent over the network unencrypted", "source", at)
	}
	m, err := New(ctx, cfg, Options{Log: out.Log, Version: build.Read().Version})
	switch {
	case err != nil:
		return service.Instance[Config]{}, err
	case cfg.DryRun:
		return service.Instance[Config]{Run: func(ctx context.Context) error { return m.DryRun(ctx, out.Stdout) }}, nil
	case cfg.Once:
		return service.Instance[Config]{Run: m.Once}, nil
	}
	ports, err := m.listen(ctx)
	return service.Instance[Config]{Run: func(ctx context.Context) error { return m.serve(ctx, ports) }}, err
}

func checkFiles(_ context.Context, c Config) (found config.Problems) {
	for _, file := range [][2]string{{"api.key_file", c.KeyFile}, {"admin.key_file", c.AdminKeyFile}} {
		if key, name := file[0], file[1]; name != "" {
			content, err := config.ReadFile(name)
			if err == nil {
				_, err = admin.ParseKey(content)
			}
			found.Add(key, err)
		}
	}
	return found
}
