package worker

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq"
)

// offer is the announced broadcast with the renditions of a source. It is that broadcast's [moq.Source].
type offer struct {
	worker       *Worker
	path, stream string // of the source
	broadcast    *moq.Broadcast
	announcement *moq.Announcement
	start        func(*job)
	stop         context.CancelFunc // ends its job
	versions     atomic.Uint64      // of the catalog, through all jobs
	// largestLoad is the pixel rate of the largest rendition that a job has planned. It outlasts the job, or relays would move
	// the catalog back and forth between this worker and one that has room.
	largestLoad atomic.Int64

	// Guarded by worker.mu:
	source   *moq.Broadcast
	job      *job      // nil = the offer is idle
	encoders int       // that are running
	price    uint64    // as announced
	pricedAt time.Time // when price was announced
	evicted  bool      // another account has taken its slot
}

func (w *Worker) announce(ctx context.Context, path, stream string, source *moq.Broadcast, price uint64) *offer {
	ctx, cancel := context.WithCancel(ctx)
	o := &offer{worker: w, path: path, stream: stream, source: source, price: price, pricedAt: time.Now(), stop: cancel}
	o.start = func(j *job) { w.jobs.Go(func() { j.run(ctx) }) }
	o.broadcast = moq.NewBroadcast(w.cfg.Origin.Cache(), o)
	o.announcement = w.cfg.Origin.PublishAt(transcoded.Path(path), o.broadcast, price)
	return o
}

// withdrawLocked ends the offer, and tells its subscribers why.
func (o *offer) withdrawLocked() {
	reason := moq.ErrUnroutable
	if o.evicted {
		reason = moq.ErrEvicted
	}
	o.announcement.Withdraw()
	o.broadcast.Close(reason)
	o.stop()
}

// setPriceLocked sets the price of an offer without encoders. One with an encoder has the normal price, or relays would move it
// to the next worker that gets room, and interrupt its viewers.
func (o *offer) setPriceLocked(now time.Time, price uint64) {
	if o.encoders > 0 {
		price = o.worker.cfg.Cost
	}
	if price != o.price {
		o.price, o.pricedAt = price, now
		o.announcement.SetCost(price)
	}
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
	case o.evicted:
		return moq.ErrEvicted
	case key.Suffix != "":
		return moq.ErrNotFound
	case o.job != nil:
		return o.job.open(track)
	case key.Name != catalog.HangTrack:
		return moq.ErrNotFound
	}
	o.job = newJob(o, track)
	w.Jobs.Add(1)
	o.reviewPrice()
	o.start(o.job)
	return nil
}

// Fetch has no groups but those that were encoded, which are in the cache.
func (*offer) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) (cancel func()) { return nil }

// release ends the job, unless its catalog has just been requested again.
func (o *offer) release(force bool) bool {
	o.worker.mu.Lock()
	defer o.worker.mu.Unlock()
	if !o.job.catalog.Release() && !force {
		return false
	}
	o.job = nil
	o.worker.Jobs.Add(-1)
	o.reviewPrice()
	return true
}

// reviewPrice follows the start or end of a job, on which the surcharge for low memory depends.
func (o *offer) reviewPrice() {
	if o.worker.memory.low() {
		o.worker.Review()
	}
}
