// Package archivetest gives this module's tests and benchmarks the parts of the archive that they cannot reach through
// the program. No service imports it.
package archivetest

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/bucket"
	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/push"
	"github.com/moqmesh/moqmesh/archive/internal/recorder"
	"github.com/moqmesh/moqmesh/archive/internal/replays"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/moq"
)

// TB is the part of testing.TB that this package uses. It keeps package testing out of "moqmesh bench".
type TB interface {
	Helper()
	Fatal(...any)
	Context() context.Context
}

// Types of the S3 client and of the restreamer.
type (
	S3          = conf.S3
	Bucket      = bucket.Bucket
	Entry       = store.Entry
	Destination = conf.Destination
	Pusher      = push.Pusher
)

var discard = slog.New(slog.DiscardHandler)

// OpenBucket returns the archive's S3 client.
func OpenBucket(t TB, settings S3) *Bucket {
	b, err := bucket.New(t.Context(), settings)
	check(t, err)
	return b
}

// NewPusher returns a restreamer for the broadcasts of origin.
func NewPusher(origin *moq.Origin) *Pusher { return push.New(origin, nil, discard) }

// Record records all broadcasts of origin into a folder and publishes their replays, until stop is called. since is
// when recording was switched on. It opens no socket, so it works in simulated time.
func Record(t TB, origin *moq.Origin, folder string, since time.Time) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	kept, err := store.Open(ctx, folder, store.Options{Log: discard})
	check(t, err)
	publisher := replays.New(origin, kept, time.Hour, 64<<20)
	r := recorder.New(recorder.Config{
		Origin: origin, Store: kept, MaxBroadcasts: 10, MaxTracks: 100, Begun: publisher.Begin, Read: publisher.Read, Log: discard,
		Rule:     func(string) recorder.Rule { return recorder.Rule{Record: true, Since: since} },
		Deleted:  func(_, _ string) time.Time { return time.Time{} },
		Informed: func() bool { return true },
	})
	var running sync.WaitGroup
	running.Go(func() { r.Run(ctx) })
	running.Go(func() { publisher.Run(ctx) })
	return sync.OnceFunc(func() {
		cancel()
		running.Wait()
		check(t, kept.Close())
	})
}
