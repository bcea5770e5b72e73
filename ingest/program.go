package ingest

import (
	"context"
	"regexp"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
)

// Main runs the program moqmesh-ingest, and exits.
func Main() { service.Main(run) }

// Settings describes the configuration to the programs of this module.
func Settings() service.Settings[Config] {
	return service.Settings[Config]{
		Schema: config.New(Default(), config.Options{
			Program: "moqmesh-ingest", Version: build.Read().Version, Prefix: "MOQMESH_INGEST_",
			Summary: "moqmesh-ingest takes broadcasts from encoders and cameras over RTMP, RTSP, SRT and WebRTC.",
		}),
		What:     "an ingest",
		Logging:  func(c Config) logging.Config { return c.Logging },
		Validate: func(c *Config, _ *config.Report) config.Problems { return c.Validate() },
		Check:    checkFiles,
		Warnings: func(c Config) config.Problems { return expiry.Expired(c.tokens()) },
		Advice:   func(c Config) config.Problems { return c.serverTLS().Advice() },
		URLHint:  urlHint,
	}
}

func run(ctx context.Context, p *service.Process) int {
	return service.Program[Config]{Settings: Settings(), Start: startProgram}.Run(ctx, p)
}

func startProgram(ctx context.Context, cfg Config, out service.Output) (service.Instance[Config], error) {
	s, err := New(ctx, cfg, out.Log)
	if err != nil {
		return service.Instance[Config]{}, err
	}
	run, err := s.start(ctx)
	return service.Instance[Config]{Run: run}, err
}

func checkFiles(_ context.Context, c Config) config.Problems {
	found := append(c.serverTLS().CheckFiles(), c.memberAPI().CheckFiles()...)
	found.Add("connect.tls.root", certs.CheckRoots(c.TLS.Root)...)
	if len(c.TLS.Fingerprint) > 0 {
		_, err := certs.NewClient(certs.ClientConfig{Roots: c.TLS.Root, Fingerprints: c.TLS.Fingerprint, Insecure: c.TLS.Insecure})
		found.Add("connect.tls.fingerprint", err)
	}
	return found
}

// sourceURL matches the URL of something to pull from, alone or after NAME=.
var sourceURL = regexp.MustCompile(`(?i)(^|=)(rtsps?|rtmps?|srt)://`)

func urlHint(url string) string {
	if sourceURL.MatchString(url) {
		return `give a camera or server as --pull NAME=URL, with no space around the "="`
	}
	return "give the relay as --connect URL, or a control API as --api URL"
}
