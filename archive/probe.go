package archive

import (
	"context"
	"errors"
	"fmt"

	"github.com/moqmesh/moqmesh/archive/internal/bucket"
	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/service"
)

// probe is the command that tries a bucket. It returns the exit status.
func probe(ctx context.Context, p *service.Process) int {
	settings := Settings()
	settings.Validate = storageProblems
	cfg, _, err := settings.Load(p)
	if err != nil {
		return config.Exit(err, p.Stdout, p.Stderr)
	}
	if err = probeBucket(ctx, cfg); err == nil {
		_, err = fmt.Fprintln(p.Stdout, "the bucket works")
	}
	if err != nil {
		_, _ = fmt.Fprintln(p.Stderr, "moqmesh-archive:", err)
		return 1
	}
	return 0
}

func probeBucket(ctx context.Context, cfg conf.Config) error {
	if cfg.S3.URL == "" {
		return errors.New("s3.url: missing")
	}
	b, err := bucket.New(ctx, cfg.S3)
	if err != nil {
		return err
	}
	return store.Probe(ctx, cfg.Folder, b)
}
