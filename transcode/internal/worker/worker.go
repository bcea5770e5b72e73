// Package worker offers renditions of broadcasts to the relays, and makes those that they ask for.
//
// An offer is an announcement at a price, and costs nothing else. The relays agree on one worker for each broadcast, as they do
// on any standby. A request for an offer's catalog starts a job, which takes one of the worker's places and follows the source's
// catalog. A subscription to one of the job's renditions starts its encoder.
package worker

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
	"github.com/moqmesh/moqmesh/transcode/internal/ladder"
)

// Config says what a worker does.
type Config struct {
	Origin  *moq.Origin
	Program ffmpeg.Program
	Ladder  ladder.Ladder
	Cost    uint64        // the price of its offers
	Places  int           // how many jobs it takes
	Linger  time.Duration // how long a job or an encoder outlasts its last subscriber
	// Select reports whether a broadcast is transcoded, and for which stream of the control API; "" = for none.
	Select func(broadcast string) (stream string, ok bool)
	// Meter is called when an encoder starts, and end when it stops.
	Meter func(broadcast, stream, rendition string) (end func())
	Log   *slog.Logger
}

// Counters say what a worker is doing, and has done.
type Counters struct {
	Offers, Jobs, Encoders     atomic.Int64
	Refused, Failures, Skipped atomic.Int64
}

// Worker is one transcoder of a pool.
type Worker struct {
	Counters

	cfg      Config
	reviewc  chan struct{} // has a token when all offers need a review
	jobs     sync.WaitGroup
	warnings throttle.Lines

	mu     sync.Mutex        // guards the offers, and changes of Jobs
	offers map[string]*offer // by the path of the source
}

// New returns a worker that does nothing until Run.
func New(cfg Config) *Worker {
	return &Worker{cfg: cfg, reviewc: make(chan struct{}, 1), offers: make(map[string]*offer), warnings: throttle.Lines{Every: time.Minute}}
}

// Review is called when Select may give other answers.
func (w *Worker) Review() {
	select {
	case w.reviewc <- struct{}{}:
	default:
	}
}

// Run works until ctx ends.
func (w *Worker) Run(ctx context.Context) {
	defer w.jobs.Wait()
	watcher := w.cfg.Origin.Watch("", moq.Reader{}) // without hidden names, so without replays and renditions
	defer watcher.Close()
	live := make(map[string]*moq.Broadcast)
	for {
		for ev, ok := watcher.Next(); ok; ev, ok = watcher.Next() {
			if live[ev.Path] = ev.Broadcast; ev.Broadcast == nil {
				delete(live, ev.Path)
			}
			if _, selected := w.cfg.Select(ev.Path); selected && ev.Change == moq.Started {
				w.cfg.Log.Info("standing by", "broadcast", ev.Path)
			}
			w.review(ctx, ev.Path, ev.Broadcast)
		}
		select {
		case <-watcher.Changed():
		case <-w.reviewc:
			for path, source := range live {
				w.review(ctx, path, source)
			}
		case <-ctx.Done():
			for path := range live {
				w.review(ctx, path, nil)
			}
			return
		}
	}
}

// review makes, updates or withdraws the offer for a broadcast; source is nil if that has ended.
func (w *Worker) review(ctx context.Context, path string, source *moq.Broadcast) {
	stream, selected := w.cfg.Select(path)
	selected = selected && source != nil
	w.mu.Lock()
	defer w.mu.Unlock()
	o := w.offers[path]
	if o != nil && (!selected || o.stream != stream || o.job == nil && w.Full()) {
		o.withdraw()
		delete(w.offers, path)
		o = nil
	}
	switch {
	case o != nil:
		o.setSourceLocked(source)
	case selected && !w.Full():
		w.offers[path] = w.announce(ctx, path, stream, source)
	}
	w.Offers.Store(int64(len(w.offers)))
}

// Full reports whether all places are taken.
func (w *Worker) Full() bool { return w.Jobs.Load() >= int64(w.cfg.Places) }

// countJobsLocked takes or frees a place. A full worker withdraws its idle offers, so that relays choose another.
func (w *Worker) countJobsLocked(more int64) {
	wasFull := w.Full()
	if w.Jobs.Add(more); w.Full() != wasFull {
		w.Review()
	}
	if w.Full() {
		w.warn("", "the worker is full, and takes no more broadcasts", "limit", w.cfg.Places, "cure", "add a worker, or raise limits.broadcasts")
	}
}

// warn logs a message at most once a minute for a key.
func (w *Worker) warn(key, message string, attrs ...any) {
	if repeats, ok := w.warnings.Allow(time.Now(), message+key, ""); ok {
		w.cfg.Log.Warn(message, append(attrs, "repeats", repeats)...)
	}
}
