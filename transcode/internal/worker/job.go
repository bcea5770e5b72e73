package worker

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// job keeps the catalog of an offer in step with that of its source, for as long as anybody reads it or one of its renditions.
type job struct {
	*offer
	catalog  *moq.TrackWriter
	replaced context.CancelFunc // called when the source gets another publisher; guarded by worker.mu

	mu         sync.Mutex // guards what follows, and the tracks of the renditions; taken after worker.mu
	listing    feed.Listing
	candidates []*candidate
	renditions []*rendition
	published  []byte
	evictedAt  time.Time // when it last lost a rendition to another account
}

func newJob(o *offer, catalog *moq.TrackWriter) *job {
	_ = catalog.SetInfo(moq.TrackInfo{Priority: 100, MaxAge: time.Minute, Timescale: 1e6}) // the first cannot fail
	return &job{offer: o, catalog: catalog}
}

func (j *job) run(ctx context.Context) {
	log := j.worker.cfg.Log.With("broadcast", j.path)
	log.Info("broadcast taken")
	defer log.Info("broadcast released")
	var following sync.WaitGroup
	defer following.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	following.Go(func() {
		for ctx.Err() == nil {
			j.follow(ctx)
		}
	})
	for released := false; !released; released = j.release(ctx.Err() != nil) {
		awaitIdle(ctx, j.worker.cfg.Linger, j.inUse)
	}
}

func (j *job) inUse() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return subscribed(j.catalog) || slices.ContainsFunc(j.renditions, func(r *rendition) bool {
		return r.track != nil && r.track.writer != nil && subscribed(r.track.writer)
	})
}

func subscribed(track *moq.TrackWriter) bool {
	d, _ := track.Demand()
	return d.Subscribers > 0
}

// awaitIdle returns when something has not been in use for some time, or ctx ends.
func awaitIdle(ctx context.Context, linger time.Duration, inUse func() bool) {
	used := time.Now()
	for now := range timing.Ticks(ctx, linger/10) {
		if inUse() {
			used = now
		} else if now.Sub(used) >= linger {
			return
		}
	}
}

// follow keeps the renditions of one publisher of the source. It returns when another takes over, or a while after a failure.
func (j *job) follow(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	j.worker.mu.Lock()
	source := j.source
	j.replaced = stop
	j.worker.mu.Unlock()
	launch := j.newLauncher(ctx, source, &running)
	running.Go(func() {
		for range timing.Ticks(ctx, admitPeriod) {
			j.admit(launch)
		}
	})
	err := feed.Source{Broadcast: source}.Listings(ctx, func(l feed.Listing) error {
		plans, err := planFor(l, j.worker.cfg.Ladder, j.worker.cfg.Program)
		if err != nil {
			j.warn("track not transcoded", "reason", err)
		}
		j.update(l, plans, launch)
		return nil
	})
	if err == nil { // the last version of the catalog stays valid
		<-ctx.Done()
	}
	j.update(feed.Listing{}, nil, launch)
	if timing.Sleep(ctx, time.Second) == nil {
		j.warn("the source's catalog cannot be read", "err", err)
	}
}

// update starts the renditions that are newly planned, and stops those that are not planned any more.
func (j *job) update(l feed.Listing, plans []plan, launch launcher) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.listing = l
	j.renditions = slices.DeleteFunc(j.renditions, func(r *rendition) bool {
		if slices.ContainsFunc(plans, r.plan.same) {
			return false
		}
		r.stop()
		return true
	})
	j.candidates = candidatesFor(plans, j.candidates)
	j.noteLoadsLocked()
	j.admitLocked(launch)
	j.publishLocked()
}

// publishLocked writes the catalog if it has changed. It waits for the first attempt to prepare each rendition, since an HLS
// player reads its list of renditions only once.
func (j *job) publishLocked() {
	if slices.ContainsFunc(j.renditions, func(r *rendition) bool { return r.preparing }) {
		return
	}
	if doc := catalogOf(j.listing, j.renditions); !bytes.Equal(doc, j.published) {
		j.published = doc
		_ = j.catalog.WriteGroup(j.versions.Add(1)-1, moq.Frame{Payload: doc}) // it fails only when the job is over
	}
}

// open hands a requested track to its rendition.
func (j *job) open(w *moq.TrackWriter) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, r := range j.renditions {
		if t := r.track; t != nil && t.Name == w.Key().Name && t.writer == nil {
			t.writer = w
			close(t.requested)
			return nil
		}
	}
	return moq.ErrNotFound
}

func (j *job) warn(message string, attrs ...any) {
	j.worker.warn(j.path, message, append([]any{"broadcast", j.path}, attrs...)...)
}
