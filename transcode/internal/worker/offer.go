package worker

import (
	"context"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq"
)

// offer is the announced broadcast with the renditions of a source. It is that broadcast's [moq.Source].
type offer struct {
	worker       *Worker
	path, stream string // of the source
	withdraw     func()
	start        func(*job)
	versions     atomic.Uint64 // of the catalog, through all jobs

	// Guarded by worker.mu:
	source *moq.Broadcast
	job    *job // nil = the offer is idle
}

func (w *Worker) announce(ctx context.Context, path, stream string, source *moq.Broadcast) *offer {
	ctx, cancel := context.WithCancel(ctx)
	o := &offer{worker: w, path: path, stream: stream, source: source}
	b := moq.NewBroadcast(w.cfg.Origin.Cache(), o)
	announcement := w.cfg.Origin.PublishAt(transcoded.Path(path), b, w.cfg.Cost)
	o.start = func(j *job) { w.jobs.Go(func() { j.run(ctx) }) }
	o.withdraw = func() {
		announcement.Withdraw()
		b.Close(moq.ErrUnroutable)
		cancel()
	}
	return o
}

func (o *offer) setSourceLocked(source *moq.Broadcast) {
	if source != o.source && o.job != nil && o.job.replaced != nil {
		o.job.replaced()
	}
	o.source = source
}

// Open takes a request for a track.
func (o *offer) Open(track *moq.TrackWriter) {
	if err := o.open(track); err != nil {
		track.Abort(err)
	}
}

func (o *offer) open(track *moq.TrackWriter) error {
	w, key := o.worker, track.Key()
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.offers[o.path] != o:
		return moq.ErrUnroutable
	case key.Suffix != "":
		return moq.ErrNotFound
	case o.job != nil:
		return o.job.open(track)
	case key.Name != catalog.HangTrack:
		return moq.ErrNotFound
	case w.Full(): // the request has crossed the withdrawal
		w.Refused.Add(1)
		return moq.ErrUnroutable
	}
	w.countJobsLocked(1)
	o.job = newJob(o, track)
	o.start(o.job)
	return nil
}

// Fetch has no groups but those that were encoded, which are in the cache.
func (*offer) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) (cancel func()) { return nil }

// release frees the place of the job, unless its catalog has just been requested again.
func (o *offer) release(force bool) bool {
	o.worker.mu.Lock()
	defer o.worker.mu.Unlock()
	if !o.job.catalog.Release() && !force {
		return false
	}
	o.job = nil
	o.worker.countJobsLocked(-1)
	return true
}
