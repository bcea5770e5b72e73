package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/indexer"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// indexTimeout is how long a catalog may take to name an index: its author waits for the end of the first group.
const indexTimeout = hlsindex.MaxTarget + 3*time.Second

// everything sees replays as well.
var everything = moq.Reader{Hidden: true}

// sources say where a run comes from.
type sources struct {
	announced    *moq.Broadcast // at the path of the run
	media, index feed.Source
	// catalogs calls take with each catalog, as [feed.Source.Catalogs] does. All have an index.
	catalogs func(ctx context.Context, take func(hlsindex.Catalog) error) error
	own      bool // this server is the author of the index
	borrowed bool // an archive is, and the media comes from its replay
}

func sourcesOf(b feed.Source) sources { return sources{media: b, index: b, catalogs: b.Catalogs} }

// find returns the sources of the run, unless that is a broadcast which has finished.
func (r *run) find(ctx context.Context, finished *moq.Broadcast) (from sources, err error) {
	b, err := r.service.lookUp(r.path)
	switch {
	case err != nil:
	case b.Broadcast == finished:
		err = errNotFound
	case r.recorded:
		from, err = recordedSources(ctx, b)
	default:
		from, err = r.liveSources(ctx, b)
	}
	from.announced = b.Broadcast
	return from, err
}

// liveSources chooses the author to follow: the publisher, or else an archive, or else this server.
func (r *run) liveSources(ctx context.Context, live feed.Source) (sources, error) {
	s := r.service
	located := live
	located.Location = &feed.Location{Origin: s.origin, Path: r.broadcast}
	c, err := firstCatalog(ctx, located, func(c hlsindex.Catalog) bool { return c.Indexed() || c.Run == "" && len(c.Renditions)+c.Others > 0 })
	switch {
	case c.Indexed():
		return sourcesOf(live), nil
	case err != nil && (c.Run == "" || !errors.Is(err, errLate)):
		return sources{}, err
	case len(c.Renditions) == 0:
		return sources{}, errNoCMAF
	}
	if !s.cfg.Index.Own || !hasReferences(c) { // an archive neither records nor indexes other broadcasts' tracks
		if from, ok := r.archiveSources(ctx); ok {
			return from, nil
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !s.cfg.Index.Own || r.borrowed || r.archived { // a run whose author is away waits for it
		return sources{}, errNoIndex
	}
	return s.ownSources(located, r.broadcast), nil
}

// archiveSources returns those of an archive that writes the index. It may have heard of the broadcast only just now, so the first
// playlist gives it a moment.
func (r *run) archiveSources(ctx context.Context) (from sources, ok bool) {
	s := r.service
	for began := time.Now(); ; {
		if recorded, err := s.lookUp(replay.Path(r.broadcast, s.newestRun(r.broadcast))); err == nil {
			if c, _ := firstCatalog(ctx, recorded, func(c hlsindex.Catalog) bool { return c.Indexed() || c.Ended }); c.Indexed() && !c.Ended {
				from = sourcesOf(recorded)
				from.borrowed = true
				return from, true
			}
		}
		if r.isSettled() || time.Since(began) >= announceTimeout || timing.Sleep(ctx, retryPeriod) != nil {
			return from, false
		}
	}
}

func firstCatalog(ctx context.Context, b feed.Source, want func(hlsindex.Catalog) bool) (hlsindex.Catalog, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, indexTimeout, errLate)
	defer cancel()
	return b.Catalog(ctx, want)
}

// lookUp finds an announced broadcast.
func (s *Service) lookUp(path string) (feed.Source, error) {
	b, suffix, err := s.origin.Find(path, everything)
	if err == nil {
		return feed.Source{Broadcast: b, Suffix: suffix}, nil
	}
	if err := s.ready(); err != nil {
		return feed.Source{}, fmt.Errorf("%w: %w", errNoRelay, err)
	}
	return feed.Source{}, errNotFound
}

// announcedRuns yields the ids of the runs of a broadcast that an archive announces, the last to have started first.
func (s *Service) announcedRuns(broadcast string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, path := range slices.Backward(s.origin.Paths(replay.Prefix(broadcast), everything)) {
			if name, run, ok := replay.Split(path); ok && name == broadcast && !yield(run) {
				return
			}
		}
	}
}

// newestRun returns the first of announcedRuns; "" = none.
func (s *Service) newestRun(broadcast string) string {
	for id := range s.announcedRuns(broadcast) {
		return id
	}
	return ""
}

func recordedSources(ctx context.Context, b feed.Source) (sources, error) {
	if c, err := firstCatalog(ctx, b, func(c hlsindex.Catalog) bool { return c.Indexed() || c.Ended }); !c.Indexed() {
		return sources{}, cmp.Or(err, errNoCMAF)
	}
	return sourcesOf(b), nil
}

// ownSources has this server write the index of a broadcast, as a run of its own.
func (s *Service) ownSources(live feed.Source, broadcast string) sources {
	local, id := moq.NewBroadcast(s.origin.Cache(), nil), replay.NewRun(time.Now())
	s.warn("own index", "no HLS index; this server writes its own, and others would serve other bytes", "broadcast", broadcast,
		"cure", "record the broadcast with an archive, or let only one server feed a CDN")
	opts := hlsindex.Options{Foreign: true, Target: s.cfg.Index.Target, Part: s.cfg.Index.Part, LongGroup: func(track string, _ time.Duration) {
		s.warn("long group", "an HLS segment begins without a key frame", "broadcast", broadcast, "track", track,
			"cure", "have the encoder send key frames at a fixed interval, or raise index.target")
	}}
	opts.BadTime = func(track string, err error) {
		s.warn("timestamps", "bad timestamps for HLS", "broadcast", broadcast, "track", track, "err", err)
	}
	catalogs := func(ctx context.Context, take func(hlsindex.Catalog) error) error {
		context.AfterFunc(ctx, func() { local.Close(moq.ErrClosed) })
		return indexer.Run(ctx, live, hlsindex.NewAuthor(local, opts), func(c hlsindex.Catalog) {
			if c.Run = id; len(c.Skipped) > 0 {
				s.warn("skipped", "track left out of HLS", "broadcast", broadcast, "err", errors.Join(c.Skipped...))
			}
			_ = take(c) // it does not fail
		})
	}
	return sources{media: live, index: feed.Source{Broadcast: local}, catalogs: catalogs, own: true}
}
