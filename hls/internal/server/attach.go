package server

import (
	"cmp"
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// returnTimeout is how long a live broadcast may be gone, as during a change of relays or a restart, before its
	// playlists end. By then players have its last parts: hls.js 1.7 loads no further part once it has seen EXT-X-ENDLIST.
	returnTimeout = 10 * time.Second
	// archiveTimeout is the same while only the archive is gone that writes the index. It can continue for as long.
	archiveTimeout = 30 * time.Second
	// restartGap is how long a name must be off the air for its next publisher to count as started since, not as a standby.
	restartGap  = time.Second
	retryPeriod = 250 * time.Millisecond
	// drainTimeout is how long playlists may go on after the catalog has ended.
	drainTimeout = 5 * time.Second
)

// errReplaced is why playlists end that the next publisher cannot continue.
var errReplaced = errors.New("another publisher has the broadcast")

// attachment is a run's use of its sources, until they fail.
type attachment struct {
	sources
	ctx context.Context //nolint:containedctx // loads that requests begin end with it, not with the request
}

// serve keeps the playlists of the run up to date until it has ended, or ctx has.
func (r *run) serve(ctx context.Context) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	if !r.recorded {
		r.service.working.Go(func() { feed.Offers(ctx, r.service.origin, r.broadcast, r.setOffer) })
	}
	var lost time.Time
	var followed, finished *moq.Broadcast // the last of each; one that has finished may still be announced
	for {
		from, err := r.find(ctx, finished)
		if err == nil {
			began := time.Now()
			if err = r.follow(ctx, from); err == nil && !from.borrowed {
				finished = from.announced
			}
			if time.Since(began) > returnTimeout || from.announced != followed {
				lost, followed = time.Time{}, from.announced
			}
		} else if errors.Is(err, errNotFound) && !lost.IsZero() && time.Since(lost) > restartGap {
			r.heard.Store(0)
		}
		wait := retryPeriod
		if lost.IsZero() {
			wait = 0 // a new publisher is there already
		}
		if lost.IsZero() || r.service.ready() != nil { // without a relay nothing is known
			lost = time.Now()
		}
		if !r.recorded && !r.isSettled() && from.announced != nil && r.replaced(from.announced) {
			r.stop(errDetached) // the requests that wait begin anew
		}
		final := errors.Is(err, errReplaced) || r.recorded || !r.isSettled()
		patience := returnTimeout
		if errors.Is(err, errNoIndex) {
			patience = archiveTimeout
		}
		if final || time.Since(lost) > patience || timing.Sleep(ctx, wait) != nil || ctx.Err() != nil {
			r.end(err)
			return
		}
	}
}

// replaced reports whether the name of the run no longer leads to a broadcast.
func (r *run) replaced(b *moq.Broadcast) bool {
	now, _ := r.service.lookUp(r.path)
	return now.Broadcast != b
}

// follow serves what a source has. It returns nil when its publisher has ended it.
func (r *run) follow(ctx context.Context, from sources) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	noCatalog := time.AfterFunc(startTimeout, func() { stop(errLate) })
	defer noCatalog.Stop()
	g, ctx := errgroup.WithContext(ctx)
	defer r.attach(nil)
	catalogs := make(chan hlsindex.Catalog, 1) // the newest; an indexer must not wait while a takeover reads its index
	g.Go(func() error {
		err := from.catalogs(ctx, func(c hlsindex.Catalog) error {
			if c.Indexed() {
				noCatalog.Stop()
				replace(catalogs, c)
			}
			return nil
		})
		if err != nil {
			return err
		}
		return cmp.Or(timing.Sleep(ctx, drainTimeout), feed.Done)
	})
	g.Go(func() error { return r.serveCatalogs(ctx, g, from, catalogs) })
	if err := g.Wait(); !errors.Is(err, feed.Done) {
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

// serveCatalogs starts a follower in g for each rendition that a catalog adds.
func (r *run) serveCatalogs(ctx context.Context, g *errgroup.Group, from sources, catalogs <-chan hlsindex.Catalog) error {
	serving := make(map[*rendition]bool)
	timelines := &eventFollower{run: r, from: from, group: g, started: make(map[string]bool)}
	for first := true; ; first = false {
		var c hlsindex.Catalog
		select {
		case c = <-catalogs:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if first {
			if err := r.start(ctx, g, from, c); err != nil {
				return err
			}
		}
		timelines.list(ctx, c, first) // before the renditions, so that no recording is served without its events
		all, err := r.setCatalog(c, from, first)
		if err != nil {
			return err
		}
		for _, x := range all {
			if !serving[x] {
				serving[x] = true
				g.Go(func() error { return x.serve(ctx, from) })
			}
		}
	}
}

// start attaches the run to a source whose first catalog has arrived.
func (r *run) start(ctx context.Context, g *errgroup.Group, from sources, c hlsindex.Catalog) error {
	if r.recorded { // its segments are read from the source after the end as well
		g.Go(func() error { return r.watchTimeline(ctx, from.media) })
	} else if err := r.enter(ctx, c, from); err != nil {
		if errors.Is(err, errReplaced) {
			r.service.counts.misfits.Add(1)
		}
		return err
	}
	if r.attach(&attachment{from, ctx}); !r.recorded {
		g.Go(func() error { return cmp.Or(r.changed.Wait(ctx, &r.mu, r.allDrainedLocked), feed.Done) })
	}
	return nil
}

func (r *run) attach(a *attachment) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.attached = a; a != nil {
		for _, x := range r.renditions {
			x.drained = false
		}
	}
	r.noteReplayLocked(time.Now())
}
