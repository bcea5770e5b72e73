// Command moqmesh-ingest takes broadcasts from encoders and cameras, and publishes them at a relay.
//
//	moqmesh-ingest --connect https://relay.example/ --rtmp :1935 --srt :8890 --whip :8889
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/moqmesh/moqmesh/ingest"
	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the program at once
	os.Exit(run(ctx, os.Args[1:], os.LookupEnv, os.Stdout, os.Stderr))
}

func schema() *config.Schema[ingest.Config] {
	return config.New(ingest.Default(), config.Options{
		Program: "moqmesh-ingest", Version: build.Read().Version, Prefix: "MOQMESH_INGEST_",
		Summary: "moqmesh-ingest takes broadcasts from encoders and cameras over RTMP, RTSP, SRT and WebRTC.",
	})
}

// run is the program: it returns the exit status.
func run(ctx context.Context, args []string, env func(string) (string, bool), stdout, stderr io.Writer) int {
	cfg, report, err := schema().Load(config.Sources{Args: args, Env: env, ReadFile: readFile}, func(c *ingest.Config, _ *config.Report) config.Problems {
		return c.Validate()
	})
	if err != nil {
		return config.Exit(explainStrays(err, report, args), stdout, stderr)
	}
	log, _ := logging.New(stderr, cfg.Logging)
	for _, w := range schema().Strays(os.Environ()) {
		log.Warn("configuration", "warning", w)
	}
	s, err := ingest.New(ctx, cfg, log)
	if err == nil {
		err = s.Run(ctx)
	}
	if err != nil && ctx.Err() == nil {
		fmt.Fprintln(stderr, "moqmesh-ingest:", err)
		return 1
	}
	return 0
}
