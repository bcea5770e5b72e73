package live

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/indexer"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// sources are those of a run, with the author of its index.
type sources struct {
	upstream.Sources
	author author
}

// findSources returns the sources of the broadcast, unless that is one which has finished.
func (st *Stream) findSources(ctx context.Context, finished *moq.Broadcast) (from sources, err error) {
	b, err := st.Find()
	switch {
	case err != nil:
	case b.Broadcast == finished:
		err = message.ErrNotFound
	default:
		from, err = st.chooseAuthor(ctx, b)
	}
	from.Announced = b.Broadcast
	return from, err
}

// chooseAuthor returns the sources of the index to follow: the publisher's, or else an archive's, or else this server's.
func (st *Stream) chooseAuthor(ctx context.Context, live feed.Source) (sources, error) {
	located := live
	located.Location = &feed.Location{Origin: st.Host.Origin, Path: st.Broadcast}
	c, err := upstream.FirstCatalog(ctx, located, func(c hlsindex.Catalog) bool {
		return c.Indexed() || c.Run == "" && len(c.Renditions)+c.Others > 0
	})
	switch {
	case c.Indexed():
		return sources{upstream.SourcesOf(live), publisherIndexes}, nil
	case err != nil && (c.Run == "" || !errors.Is(err, message.ErrLate)):
		return sources{}, err
	case len(c.Renditions) == 0:
		return sources{}, message.ErrNoCMAF
	}
	own := st.index.Own()
	if !own || !hasReferences(c) { // an archive neither records nor indexes other broadcasts' tracks
		if recorded, ok := st.indexedReplay(ctx); ok {
			return sources{upstream.SourcesOf(recorded), archiveIndexes}, nil
		}
	}
	st.Mu.Lock()
	defer st.Mu.Unlock()
	if !own || st.author == archiveIndexes || st.numberer == archiveNumbers { // it waits for the archive
		return sources{}, message.ErrNoIndex
	}
	return sources{st.ownSources(located), serverIndexes}, nil
}

// indexedReplay returns the replay of an archive that writes the index. It may have heard of the broadcast only just
// now, so the first playlist gives it a moment.
func (st *Stream) indexedReplay(ctx context.Context) (recorded feed.Source, ok bool) {
	for began := time.Now(); ; {
		if recorded, err := st.Host.LookUp(replay.Path(st.Broadcast, st.Host.NewestRun(st.Broadcast))); err == nil {
			c, _ := upstream.FirstCatalog(ctx, recorded, func(c hlsindex.Catalog) bool { return c.Indexed() || c.Ended })
			if c.Indexed() && !c.Ended {
				return recorded, true
			}
		}
		if st.Settled() || time.Since(began) >= announceTimeout || timing.Sleep(ctx, upstream.RetryPeriod) != nil {
			return recorded, false
		}
	}
}

// ownSources has this server write the index of a broadcast, as a run of its own.
func (st *Stream) ownSources(live feed.Source) upstream.Sources {
	local, id := moq.NewBroadcast(st.Host.Origin.Cache(), nil), replay.NewRun(time.Now())
	st.Warn("own index", "no HLS index; this server writes its own, and others would serve other bytes",
		"cure", "record the broadcast with an archive, or let only one server feed a CDN")
	opts := hlsindex.Options{Foreign: true, Target: st.index.Target, Part: st.index.Part}
	opts.LongGroup = func(track string, _ time.Duration) {
		st.Warn("long group", "an HLS segment begins without a key frame", "track", track,
			"cure", "have the encoder send key frames at a fixed interval, or raise index.target")
	}
	opts.BadTime = func(track string, err error) {
		st.Warn("timestamps", "bad timestamps for HLS", "track", track, "err", err)
	}
	catalogs := func(ctx context.Context, take func(hlsindex.Catalog) error) error {
		context.AfterFunc(ctx, func() { local.Close(moq.ErrClosed) })
		return indexer.Run(ctx, live, hlsindex.NewAuthor(local, opts), func(c hlsindex.Catalog) {
			c.Run = id
			if len(c.Skipped) > 0 {
				st.Warn("skipped", "track left out of HLS", "err", errors.Join(c.Skipped...))
			}
			_ = take(c) // it does not fail
		})
	}
	return upstream.Sources{Media: live, Index: feed.Source{Broadcast: local}, Catalogs: catalogs}
}
