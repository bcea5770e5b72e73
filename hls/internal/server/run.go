package hls

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/hls/feed"
	"github.com/moqmesh/moqmesh/internal/hls/playlist"
	"github.com/moqmesh/moqmesh/internal/hlsindex"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// returnTimeout is how long a live broadcast may be gone, as during a change of relays, before its playlists end.
	returnTimeout = 10 * time.Second
	// archiveTimeout is the same while only the archive is gone that writes the index. It can continue for as long.
	archiveTimeout = 30 * time.Second
	retryPeriod    = 250 * time.Millisecond
	// drainTimeout is how long playlists may go on after the catalog has ended.
	drainTimeout = 5 * time.Second
)

// errReplaced is why a run ends whose broadcast has another publisher.
var errReplaced = errors.New("another publisher has the broadcast")

// run serves one life of a publisher, live or recorded.
type run struct {
	service   *Service
	broadcast string
	path      string // of the broadcast, or of the replay of a recording
	recorded  bool
	used      atomic.Int64 // Unix ns of the last request
	stop      context.CancelCauseFunc
	memory    *quota.Lease
	stopped   <-chan struct{}

	mu         sync.Mutex // guards what follows, and the renditions
	changed    gate.Gate
	id         string               // "" = not known yet
	stream     string               // of the control API, whose tokens it answers; "" = none has asked
	source     *moq.Broadcast       // what path led to at the last catalog; nil = none has come
	replays    map[string]time.Time // of a live run: their paths, and when they were last seen
	catalog    hlsindex.Catalog
	renditions []*rendition
	attached   *attachment // nil = the source is gone
	ownIndex   bool
	patience   *time.Timer // set when the first rendition is ready
	settled    bool        // all renditions are ready, or have had their time
	over       error       // why it has ended
	overSince  time.Time
}

// attachment is a run's use of its sources, until they fail.
type attachment struct {
	sources
	ctx context.Context //nolint:containedctx // loads that requests begin end with it, not with the request
}

// serve keeps the playlists of the run up to date until it has ended, or ctx has.
func (r *run) serve(ctx context.Context) {
	var lost time.Time
	for {
		from, err := r.find(ctx)
		if err == nil {
			began := time.Now()
			if err = r.follow(ctx, from); time.Since(began) > returnTimeout {
				lost = time.Time{}
			}
		}
		wait := retryPeriod
		if lost.IsZero() {
			wait = 0 // a new publisher is there already
		}
		if lost.IsZero() || r.service.ready() != nil { // without a relay nothing is known
			lost = time.Now()
		}
		final := err == nil || errors.Is(err, errReplaced) || r.recorded || from.own || !r.isSettled()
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

// follow serves the renditions of each catalog. It returns nil when the run has ended.
func (r *run) follow(ctx context.Context, from sources) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	noCatalog := time.AfterFunc(startTimeout, func() { stop(errLate) })
	defer noCatalog.Stop()
	g, ctx := errgroup.WithContext(ctx)
	r.attach(&attachment{from, ctx})
	defer r.attach(nil)
	serving := make(map[*rendition]bool)
	take := func(c hlsindex.Catalog) error {
		noCatalog.Stop()
		all, err := r.setCatalog(c, from)
		for _, x := range all {
			if !serving[x] {
				serving[x] = true
				g.Go(func() error { return x.serve(ctx, from) })
			}
		}
		return err
	}
	g.Go(func() error {
		if err := from.catalogs(ctx, take); err != nil {
			return err
		}
		if err := timing.Sleep(ctx, drainTimeout); err != nil {
			return err
		}
		return feed.Done
	})
	if !r.recorded { // the segments of a recording are read from its source after the end as well
		g.Go(func() error {
			if err := r.changed.Wait(ctx, &r.mu, r.allEndedLocked); err != nil {
				return err
			}
			return feed.Done
		})
	}
	if err := g.Wait(); !errors.Is(err, feed.Done) {
		return err
	}
	return nil
}

func (r *run) attach(a *attachment) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.attached = a
	r.noteReplayLocked(time.Now())
}

// setCatalog takes a catalog, and returns the renditions whose playlists have not ended.
func (r *run) setCatalog(c hlsindex.Catalog, from sources) (open []*rendition, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.id != "" && c.Run != r.id {
		return nil, errReplaced
	}
	if r.id, r.ownIndex = c.Run, from.own; len(c.Renditions) > 0 { // some publishers end with an empty one
		r.catalog = c
	}
	for _, entry := range c.Renditions {
		if f := entry.HLS; f != nil && r.renditionLocked(f.Name) == nil && len(r.renditions) < hlsindex.MaxRenditions {
			r.renditions = append(r.renditions, newRendition(r, *f))
		}
	}
	r.source = from.announced
	r.noteReplayLocked(time.Now())
	r.changed.Open()
	return slices.DeleteFunc(slices.Clone(r.renditions), func(x *rendition) bool { return x.media.Ended }), nil
}

func (r *run) renditionLocked(name string) *rendition {
	for _, x := range r.renditions {
		if x.field.Name == name {
			return x
		}
	}
	return nil
}

func (r *run) allEndedLocked() bool {
	return len(r.renditions) > 0 && !slices.ContainsFunc(r.renditions, func(x *rendition) bool { return !x.media.Ended })
}

// reviewLocked is called when a playlist has changed. A track that is in the catalog may never bring a frame, so the others wait
// for it only two target durations.
func (r *run) reviewLocked() {
	if i := slices.IndexFunc(r.renditions, (*rendition).readyLocked); !r.settled && i >= 0 {
		r.settled = !slices.ContainsFunc(r.renditions, func(x *rendition) bool { return !x.readyLocked() && !x.media.Ended })
		if !r.settled && r.patience == nil {
			r.patience = time.AfterFunc(2*r.renditions[i].field.Target(), func() {
				r.mu.Lock()
				defer r.mu.Unlock()
				r.settled = true
				r.changed.Open()
			})
		}
	}
	r.changed.Open()
}

func (r *run) isSettled() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.settled
}

// end ends the playlists of a live run, which are still served for a while. Other runs stop, so that the next request begins anew.
func (r *run) end(err error) {
	if r.isStopped() { // the server stops, or nobody asks: the broadcast has not ended
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.over, r.overSince = err, time.Now(); err == nil {
		r.over = errNotFound
	}
	if r.recorded || !slices.ContainsFunc(r.renditions, (*rendition).readyLocked) {
		r.stop(r.over)
	} else {
		for _, x := range r.renditions {
			x.endLocked()
		}
	}
	r.changed.Open()
}

// release frees what a run that has stopped holds.
func (r *run) release(cause error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.over == nil {
		r.over = cause
	}
	if r.patience != nil {
		r.patience.Stop()
	}
	r.memory.Release()
	r.changed.Open()
}

// startTimeout is how long a request waits for the first segments of a broadcast that has just begun.
const startTimeout = 3 * hlsindex.MaxTarget

// await waits until a condition holds, which it calls with the lock held. It fails if the run is over first.
func (r *run) await(ctx context.Context, holds func() bool) (err error) {
	r.mu.Lock()
	ok := holds()
	r.mu.Unlock()
	if ok {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, startTimeout, errLate)
	defer cancel()
	failed := r.changed.Wait(ctx, &r.mu, func() bool {
		if holds() {
			return true
		}
		err = r.over
		return err != nil
	})
	return errors.Join(failed, err)
}

// rendition returns a rendition once its playlist has a segment.
func (r *run) rendition(ctx context.Context, name string) (x *rendition, err error) {
	err = r.await(ctx, func() bool {
		x = r.renditionLocked(name)
		return r.settled && (x == nil || x.readyLocked())
	})
	if err == nil && x == nil {
		err = errNotFound
	}
	return x, err
}

// index returns the multivariant playlist, and the target duration. With below, its URIs begin with the id of the run.
func (r *run) index(ctx context.Context, below bool) (d *document, target time.Duration, err error) {
	if err := r.await(ctx, func() bool { return r.settled }); err != nil {
		return nil, 0, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var entries []hlsindex.Rendition
	var segments [][]playlist.Segment
	for _, entry := range r.catalog.Renditions {
		if entry.HLS == nil {
			continue
		}
		if x := r.renditionLocked(entry.HLS.Name); x != nil && x.readyLocked() {
			entries, segments, target = append(entries, entry), append(segments, x.media.Segments), x.field.Target()
		}
	}
	if entries == nil {
		return nil, 0, errLate
	}
	folder := ""
	if below {
		folder = r.id + "/"
	}
	return newDocument(func() []byte {
		variants := make([]playlist.Variant, len(entries))
		for i, entry := range entries {
			variants[i] = playlist.Measure(entry, segments[i])
		}
		return playlist.Multivariant(folder, variants)
	}), target, nil
}
