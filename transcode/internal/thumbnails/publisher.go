// Package thumbnails offers a JPEG of each live broadcast to the relays, and makes those that they ask for.
//
// An offer is an announcement and costs nothing else. It takes none of the slots or the memory of renditions. While its track
// has subscribers it gets a group at each interval, and that group is the cache for all who ask meanwhile. Accounts share the
// queue and the decoders by max-min fairness.
package thumbnails

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/transcode/internal/sources"
)

// Config says what a [Publisher] does.
type Config struct {
	Origin *moq.Origin
	// Render makes the JPEG of a key frame.
	Render   func(context.Context, KeyFrame) ([]byte, error)
	Size     int           // of the longer side of a JPEG at most, in pixels
	Interval time.Duration // between two JPEGs of one broadcast at least
	Decoders int           // how many calls of Render run at once
	Queue    int           // how many JPEGs are awaited or being made at once
	Cost     uint64        // the price of the offers
	// Select reports whether a broadcast gets a thumbnail.
	Select func(broadcast string) bool
	// Shortages is told which accounts were refused at a full queue.
	Shortages *quota.Shortages
	Log       *slog.Logger
}

// Publisher is the part of a transcoder that makes thumbnails.
type Publisher struct {
	// Offers is how many broadcasts are offered, and Made how many JPEGs have been made.
	Offers, Made atomic.Int64

	cfg       Config
	reviewc   chan struct{} // has a token when all offers need a review
	refused   map[thumbnail.Refusal]*atomic.Int64
	queue     *quota.Quota
	keyFrames *quota.Quota // the bytes of those in the queue
	decoders  *quota.Semaphore
	groups    atomic.Uint64 // numbers them across all tracks, since relays remember the groups of a track that has ended
	warnings  throttle.Lines
	offers    map[string]*offer // by the path of the source; it belongs to Run
	serving   sync.WaitGroup
}

const (
	// usualKeyFrame is the memory for each entry of the queue, which is about a key frame of 1080p.
	usualKeyFrame = 256 << 10
	// leastKeyFrameMemory lets even a short queue hold a key frame of 4K.
	leastKeyFrameMemory = 16 << 20
)

// New returns a publisher that does nothing until Run.
func New(cfg Config) *Publisher {
	p := &Publisher{
		cfg: cfg, reviewc: make(chan struct{}, 1), refused: make(map[thumbnail.Refusal]*atomic.Int64),
		queue: quota.New(int64(cfg.Queue)), keyFrames: quota.New(max(int64(cfg.Queue)*usualKeyFrame, leastKeyFrameMemory)),
		decoders: quota.NewSemaphore(int64(cfg.Decoders), cfg.Decoders),
		warnings: throttle.Lines{Every: time.Minute}, offers: make(map[string]*offer),
	}
	for _, r := range thumbnail.Refusals {
		p.refused[r] = new(atomic.Int64)
	}
	p.queue.NoteIn(cfg.Shortages, resource)
	p.keyFrames.NoteIn(cfg.Shortages, resource)
	return p
}

// Refused returns how often a refusal has been given.
func (p *Publisher) Refused(r thumbnail.Refusal) int64 { return p.refused[r].Load() }

// Queued returns how many JPEGs are awaited or being made.
func (p *Publisher) Queued() int64 { return p.queue.Used() }

// Review is called when Select may give other answers.
func (p *Publisher) Review() {
	select {
	case p.reviewc <- struct{}{}:
	default:
	}
}

// Run works until ctx ends.
func (p *Publisher) Run(ctx context.Context) {
	defer p.serving.Wait()
	sources.Follower{Review: p.review, ReviewAll: p.reviewc}.Run(ctx, p.cfg.Origin)
}

// review makes or withdraws the offer for a broadcast; source is nil if that has ended. Each publisher gets an offer of its
// own, so that no JPEG outlives its publisher.
func (p *Publisher) review(ctx context.Context, path string, source *moq.Broadcast) {
	selected := source != nil && p.cfg.Select(path) && thumbnail.Fits(path)
	if o := p.offers[path]; o != nil && (!selected || o.source != source) {
		o.withdraw()
		delete(p.offers, path)
	}
	if selected && p.offers[path] == nil {
		p.offers[path] = p.announce(ctx, path, source)
	}
	p.Offers.Store(int64(len(p.offers)))
}
