// Command moqmesh-meter is the agent beside a relay: it reports the relay's state to the control API, carries out the
// orders in the replies, and uploads the relay's session log.
//
//	moqmesh-meter --node edge1 --api https://api.example/ --key-file meter.key \
//		--admin-url http://127.0.0.1:4481 --admin-key-file admin.key
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/meter"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the program at once
	os.Exit(run(ctx, os.Args[1:], os.LookupEnv, os.Stdout, os.Stderr))
}

func schema() *config.Schema[meter.Config] {
	return config.New(meter.Default(), config.Options{
		Program: "moqmesh-meter", Version: build.Read().Version, Prefix: "MOQMESH_METER_",
		Summary: "moqmesh-meter is the agent of the control API beside a relay.",
	})
}

// run returns the exit status.
func run(ctx context.Context, args []string, env func(string) (string, bool), stdout, stderr io.Writer) int {
	cfg, _, err := schema().Load(config.Sources{Args: args, Env: env, ReadFile: config.ReadFile}, func(c *meter.Config, _ *config.Report) config.Problems {
		return c.Validate()
	})
	if err != nil {
		return config.Exit(err, stdout, stderr)
	}
	if err := serve(ctx, cfg, stdout, stderr); err != nil && ctx.Err() == nil {
		fmt.Fprintln(stderr, "moqmesh-meter:", err)
		return 1
	}
	return 0
}

func serve(ctx context.Context, cfg meter.Config, stdout, stderr io.Writer) error {
	log, _ := logging.New(stderr, cfg.Logging)
	for _, w := range schema().Strays(os.Environ()) {
		log.Warn("configuration", "warning", w)
	}
	for _, at := range cfg.InClear() {
		log.Warn("the meter key is sent over the network unencrypted", "source", at)
	}
	m, err := meter.New(ctx, cfg, meter.Options{Log: log, Version: build.Read().Version})
	switch {
	case err != nil:
		return err
	case cfg.DryRun:
		return m.DryRun(ctx, stdout)
	case cfg.Once:
		return m.Once(ctx)
	}
	return m.Run(ctx)
}
