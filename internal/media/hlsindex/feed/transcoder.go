package feed

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq"
)

// OfferTimeout is how long outputs wait for the catalog of a transcoder that is announced.
const OfferTimeout = 5 * time.Second

// Offer is what a transcoder can make of a broadcast. Subscribing to one of its tracks starts an encoder.
type Offer struct {
	Source  // zero = no transcoder is announced
	Tracks  []container.Track
	Pending bool  // one is announced, and its catalog has not arrived
	Err     error // why its last catalog is no longer valid
}

// Offers calls take with the offer for a broadcast, at once and whenever it changes, one call at a time, until ctx ends. That
// has a worker prepare the renditions. The caller checks each track's field Transcoded against the broadcast's own catalog.
func Offers(ctx context.Context, origin *moq.Origin, broadcast string, take func(Offer)) {
	followSide(ctx, origin, transcoded.Path(broadcast), func(ctx context.Context, s Source) {
		if take(Offer{Source: s, Pending: s.Broadcast != nil}); s.Broadcast != nil {
			s.readOffers(ctx, take)
		}
	})
}

// readOffers subscribes to the catalog again whenever it ends: when a worker dies or is full, a standby has the same path.
func (s Source) readOffers(ctx context.Context, take func(Offer)) {
	const firstRetry, lastRetry = 50 * time.Millisecond, 2 * time.Second
	for failures := 1; ; failures++ {
		began := time.Now()
		err := s.Listings(ctx, func(l Listing) error {
			take(Offer{Source: s, Tracks: l.Tracks})
			return nil
		})
		if ctx.Err() != nil {
			return
		}
		if take(Offer{Source: s, Pending: true, Err: err}); time.Since(began) > lastRetry {
			failures = 1
		}
		if timing.Sleep(ctx, backoff.After(failures, firstRetry, lastRetry)) != nil {
			return
		}
	}
}
