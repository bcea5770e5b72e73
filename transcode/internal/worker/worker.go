// Package worker offers renditions of broadcasts to the relays, and makes those that they ask for.
//
// An offer is an announcement at a price, and costs nothing else. The relays agree on one worker for each broadcast, as they do
// on any standby. A request for an offer's catalog starts a job, which follows the source's catalog and lists the renditions
// that there is room for. Each of them reserves memory. A subscription to one starts its encoder, and only that counts against
// the worker's pixels a second and its slots. Accounts share all three by max-min fairness.
package worker

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
	"github.com/moqmesh/moqmesh/transcode/internal/ladder"
	"github.com/moqmesh/moqmesh/transcode/internal/sources"
)

// Config says what a worker does.
type Config struct {
	Origin  *moq.Origin
	Program ffmpeg.Program
	Ladder  ladder.Ladder
	Cost    uint64        // the price of its offers
	Slots   int           // how many broadcasts it encodes at once; 0 = no limit
	Pixels  int64         // how many a second all encoders together decode and encode
	Memory  int64         // bytes for all encoders together
	Linger  time.Duration // how long a job or an encoder outlasts its last subscriber
	// Select reports whether a broadcast is transcoded, and for which stream of the control API; "" = for none.
	Select func(broadcast string) (stream string, ok bool)
	// Meter is called when an encoder starts, and end when it stops.
	Meter func(broadcast, stream, rendition string) (end func())
	// Shortages is told which accounts have had to give way.
	Shortages *quota.Shortages
	Log       *slog.Logger
}

// Counters say what a worker is doing, and has done.
type Counters struct {
	Offers, Jobs, Encoders     atomic.Int64
	Encoded                    atomic.Int64 // broadcasts that have an encoder
	Refused, Failures, Skipped atomic.Int64

	Evicted                              atomic.Int64 // broadcasts that have lost their slot
	RenditionsRefused, RenditionsEvicted atomic.Int64 // for lack of memory
	LoadsRefused, LoadsEvicted           atomic.Int64 // renditions, for lack of pixels a second
}

// Worker is one transcoder of a pool.
type Worker struct {
	Counters

	cfg      Config
	reviewc  chan struct{} // has a token when all offers need a review
	jobs     sync.WaitGroup
	warnings throttle.Lines
	memory   *memory
	pixels   *pixelBudget
	efforts  efforts

	mu            sync.Mutex          // guards what follows, the offers, and changes of Encoded
	offers        map[string]*offer   // by the path of the source
	slots         *share.Pool[*offer] // of the offers that have an encoder
	evictsFrom    time.Time           // when a full worker begins to offer its slots to other accounts
	evictionTimer *time.Timer         // asks for a review at that time
}

// New returns a worker that does nothing until Run.
func New(cfg Config) *Worker {
	w := &Worker{
		cfg: cfg, reviewc: make(chan struct{}, 1), warnings: throttle.Lines{Every: time.Minute},
		offers: make(map[string]*offer), slots: share.New[*offer](cmp.Or(int64(cfg.Slots), math.MaxInt32)),
	}
	w.memory = newMemory(cfg.Memory, w.Review)
	w.pixels = newPixelBudget(cfg.Pixels, w.Review)
	w.evictionTimer = time.AfterFunc(evictionDelay, w.Review)
	w.evictionTimer.Stop()
	return w
}

// Reserved returns the bytes of memory that renditions have reserved.
func (w *Worker) Reserved() int64 { return w.memory.used() }

// PixelRate returns the pixels a second that count against Config.Pixels.
func (w *Worker) PixelRate() int64 { return w.pixels.used() }

// Review is called when Select may give other answers.
func (w *Worker) Review() {
	select {
	case w.reviewc <- struct{}{}:
	default:
	}
}

// Run works until ctx ends.
func (w *Worker) Run(ctx context.Context) {
	defer w.evictionTimer.Stop()
	defer w.jobs.Wait()
	sources.Follower{Review: w.review, Started: w.logStart, ReviewAll: w.reviewc}.Run(ctx, w.cfg.Origin)
}

func (w *Worker) logStart(path string) {
	if _, selected := w.cfg.Select(path); selected {
		w.cfg.Log.Info("standing by", "broadcast", path)
	}
}

// review makes, updates or withdraws the offer for a broadcast; source is nil if that has ended.
func (w *Worker) review(ctx context.Context, path string, source *moq.Broadcast) {
	stream, selected := w.cfg.Select(path)
	selected = selected && source != nil
	w.mu.Lock()
	defer w.mu.Unlock()
	now, o := time.Now(), w.offers[path]
	price, available := w.priceLocked(now, path, o)
	if o != nil && (!selected || o.stream != stream || o.evicted || o.encoders == 0 && !available) {
		o.withdrawLocked()
		delete(w.offers, path)
		o = nil
	}
	switch {
	case o != nil:
		o.setSourceLocked(source)
		o.setPriceLocked(now, price)
	case selected && available:
		w.offers[path] = w.announce(ctx, path, stream, source, price)
	}
	w.Offers.Store(int64(len(w.offers)))
}

// warn logs a message at most once a minute for a key.
func (w *Worker) warn(key, message string, attrs ...any) {
	if repeats, ok := w.warnings.Allow(time.Now(), message+key, ""); ok {
		w.cfg.Log.Warn(message, append(attrs, "repeats", repeats)...)
	}
}
