package server

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/bucket"
	"github.com/moqmesh/moqmesh/archive/internal/clip"
	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/store"
)

func twinBuckets(ctx context.Context, cfg conf.S3) (twins []store.TwinBucket, err error) {
	for _, other := range cfg.OtherPrefixes() {
		b, err := bucket.New(ctx, other)
		if err != nil {
			return nil, err
		}
		twins = append(twins, store.TwinBucket{Tag: other.Tag(), Bucket: b})
	}
	return twins, nil
}

// followTwins serves the runs of the twins, and deletes what they ask for, until ctx ends.
func (s *Server) followTwins(ctx context.Context) {
	s.store.FollowTwins(ctx, store.TwinHooks{
		Changed: func(run *store.Run) {
			s.recorder.TwinChanged(ctx, run)
			s.changed(run)
		},
		Delete: func(runs []*store.Run, by string) {
			_ = s.deleteRuns(ctx, runs, by) // the store logs its errors, and the twin goes on asking
		},
	})
}

// changed tells the relays and the control API of a run that has changed because of a twin.
func (s *Server) changed(run *store.Run) {
	s.replays.Consider(run)
	s.tell(run)
}

// awaitUpload waits until a source reaches a position, if a twin has recorded that far and is about to upload it. The
// address of a clip then gives the same file at both archives.
func awaitUpload(ctx context.Context, source clip.Source, to time.Duration) {
	run := source.Last()
	lag := run.Lag()
	ctx, cancel := context.WithTimeout(ctx, lag)
	defer cancel()
	for {
		changed := run.Changed()
		if _, end := source.Extent(); to <= end || to > end+lag || run.Lag() == 0 {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
