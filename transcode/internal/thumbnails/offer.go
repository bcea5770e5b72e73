package thumbnails

import (
	"context"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// trackInfo puts thumbnails behind all video and audio, and keeps only the newest.
var trackInfo = moq.TrackInfo{Priority: 10, Timescale: 1000}

// lifetime returns for how long an answer is reused. A refusal may soon be outdated, and being busy says nothing about the broadcast.
func lifetime(refusal thumbnail.Refusal, interval time.Duration) time.Duration {
	switch refusal {
	case "":
		return interval
	case thumbnail.Busy:
		return time.Second
	}
	return min(interval, 5*time.Second)
}

// offer is the announced broadcast with the thumbnail of a source. It is that broadcast's [moq.Source].
type offer struct {
	publisher *Publisher
	path      string // of the source
	source    *moq.Broadcast
	began     time.Time
	withdraw  func()

	mu    sync.Mutex             // guards start
	start func(*moq.TrackWriter) // nil = the offer is withdrawn
}

func (p *Publisher) announce(ctx context.Context, path string, source *moq.Broadcast) *offer {
	ctx, stop := context.WithCancel(ctx)
	o := &offer{publisher: p, path: path, source: source, began: time.Now()}
	o.start = func(track *moq.TrackWriter) { p.serving.Go(func() { o.serve(ctx, track) }) }
	broadcast := moq.NewBroadcast(p.cfg.Origin.Cache(), o)
	announcement := p.cfg.Origin.PublishAt(thumbnail.Path(path), broadcast, p.cfg.Cost)
	o.withdraw = func() {
		o.mu.Lock()
		o.start = nil
		o.mu.Unlock()
		announcement.Withdraw()
		broadcast.Close(moq.ErrUnroutable)
		stop()
	}
	return o
}

// Open takes a request for a track.
func (o *offer) Open(track *moq.TrackWriter) {
	if err := o.open(track); err != nil {
		track.Abort(err)
	}
}

func (o *offer) open(track *moq.TrackWriter) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case o.start == nil:
		return moq.ErrUnroutable
	case track.Key() != moq.TrackKey{Name: thumbnail.Track}:
		return moq.ErrNotFound
	}
	o.start(track)
	return nil
}

// Fetch has no groups but the newest, which is in the cache.
func (*offer) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) (cancel func()) { return nil }

// serve answers the subscribers of a track until it has none. The track outlasts each answer by its lifetime, so nobody can
// have JPEGs made more often by subscribing again.
func (o *offer) serve(ctx context.Context, track *moq.TrackWriter) {
	_ = track.SetInfo(trackInfo) // the first cannot fail
	for awaitSubscriber(ctx, track) {
		header, jpeg := o.publisher.answer(ctx, o.path, o.source)
		now := uint64(time.Since(o.began).Milliseconds())
		frames := []moq.Frame{{Timestamp: now, Payload: catalog.Encode(header)}}
		if header.Refusal == "" {
			frames = append(frames, moq.Frame{Timestamp: now, Payload: jpeg})
		}
		_ = track.WriteGroup(o.publisher.groups.Add(1), frames...) // it fails only when the offer is withdrawn
		if timing.Sleep(ctx, lifetime(header.Refusal, o.publisher.cfg.Interval)) != nil {
			return
		}
		track.Idle() // or the next subscriber would begin with the old group
	}
}

// awaitSubscriber reports whether a track has a subscriber. It releases one that nobody holds, and waits while it is held
// without a subscription.
func awaitSubscriber(ctx context.Context, track *moq.TrackWriter) bool {
	for ctx.Err() == nil {
		demand, changed := track.Demand()
		switch {
		case demand.Subscribers > 0:
			return true
		case demand.Over, track.Release():
			return false
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return false
}
