package upstream

import (
	"cmp"
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// IndexTimeout is how long a catalog may take to name an index: its author waits for the end of the first group.
	IndexTimeout = hlsindex.MaxTarget + 3*time.Second
	// drainTimeout is how long playlists may go on after the catalog has ended.
	drainTimeout = 5 * time.Second
)

// Sources say where the media, the indexes and the catalogs of a run come from.
type Sources struct {
	Announced    *moq.Broadcast // at the path that viewers ask for
	Media, Index feed.Source
	// Catalogs calls take with each catalog, as [feed.Source.Catalogs] does.
	Catalogs func(ctx context.Context, take func(hlsindex.Catalog) error) error
}

// SourcesOf returns the sources of a broadcast that has its own index.
func SourcesOf(b feed.Source) Sources {
	return Sources{Announced: b.Broadcast, Media: b, Index: b, Catalogs: b.Catalogs}
}

// FirstCatalog waits up to IndexTimeout for a catalog that want accepts. With an error it returns the last one.
func FirstCatalog(ctx context.Context, b feed.Source, want func(hlsindex.Catalog) bool) (hlsindex.Catalog, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, IndexTimeout, message.ErrLate)
	defer cancel()
	return b.Catalog(ctx, want)
}

// Attachment is one use of some sources, until they end or fail.
type Attachment struct {
	Sources
	Ctx   context.Context //nolint:containedctx // loads that requests begin end with it, not with the request
	group *errgroup.Group
}

// Go runs a job whose error ends the attachment; feed.Done ends it without a fault.
func (a *Attachment) Go(job func() error) { a.group.Go(job) }

// Spawn runs a job that cannot end the attachment.
func (a *Attachment) Spawn(job func()) {
	a.Go(func() error {
		job()
		return nil
	})
}

// Follow attaches to the sources, and calls take with their newest catalog whenever that has changed and names an
// index. It waits for the jobs of the attachment, and returns nil when the publisher has ended the broadcast.
func (from Sources) Follow(ctx context.Context, take func(a *Attachment, c hlsindex.Catalog, first bool) error) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	noCatalog := time.AfterFunc(StartTimeout, func() { stop(message.ErrLate) })
	defer noCatalog.Stop()
	group, ctx := errgroup.WithContext(ctx)
	a := &Attachment{Sources: from, Ctx: ctx, group: group}
	newest := make(chan hlsindex.Catalog, 1) // an indexer must not wait while a takeover reads its index
	a.Go(func() error {
		err := from.Catalogs(ctx, func(c hlsindex.Catalog) error {
			if c.Indexed() {
				noCatalog.Stop()
				replace(newest, c)
			}
			return nil
		})
		if err != nil {
			return err
		}
		return cmp.Or(timing.Sleep(ctx, drainTimeout), feed.Done)
	})
	a.Go(func() error {
		for first := true; ; first = false {
			select {
			case c := <-newest:
				if err := take(a, c, first); err != nil {
					return err
				}
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
	})
	if err := group.Wait(); !errors.Is(err, feed.Done) {
		return err
	}
	return nil
}

// replace puts a value into a channel with room for one, in place of what it has. There must be no other sender.
func replace[T any](c chan T, v T) {
	select {
	case <-c:
	default:
	}
	c <- v
}
