// Command moqmesh-hls serves the live and recorded broadcasts of a relay as HLS and Low-Latency HLS.
//
//	moqmesh-hls --connect https://relay.example/ --connect-token-file cluster.jwt --listen :8888 --auth-key key.jwk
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
	"github.com/moqmesh/moqmesh/internal/hls"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/proc"
)

func main() {
	proc.LimitHeap()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the program at once
	os.Exit(run(ctx, os.Args[1:], os.LookupEnv, os.Stdout, os.Stderr))
}

// run is the program: it returns the exit status.
func run(ctx context.Context, args []string, env func(string) (string, bool), stdout, stderr io.Writer) int {
	schema := hls.Schema(build.Read().Version)
	cfg, _, err := schema.Load(config.Sources{Args: args, Env: env, ReadFile: config.ReadFile}, func(c *hls.Config, _ *config.Report) config.Problems {
		return c.Validate()
	})
	if err != nil {
		return config.Exit(err, stdout, stderr)
	}
	log, _ := logging.New(stderr, cfg.Logging)
	for _, w := range schema.Strays(os.Environ()) {
		log.Warn("configuration", "warning", w)
	}
	s, err := hls.New(ctx, cfg, log)
	if err == nil {
		err = s.Run(ctx)
	}
	if err != nil && ctx.Err() == nil {
		_, _ = fmt.Fprintln(stderr, "moqmesh-hls:", err)
		return 1
	}
	return 0
}
