package feed

import (
	"context"
	"sync"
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
// takes one of a worker's places. The caller checks each track's field Transcoded against the broadcast's own catalog.
func Offers(ctx context.Context, origin *moq.Origin, broadcast string, take func(Offer)) {
	path, reader := transcoded.Path(broadcast), moq.Reader{Hidden: true}
	w := origin.Watch(path, reader)
	defer w.Close()
	announced := func() *moq.Broadcast {
		if b, suffix, err := origin.Find(path, reader); err == nil && suffix == "" { // otherwise the source's publisher would answer
			return b
		}
		return nil
	}
	for ctx.Err() == nil {
		s := Source{Broadcast: announced()}
		current, stop := context.WithCancel(ctx)
		var reading sync.WaitGroup
		if take(Offer{Source: s, Pending: s.Broadcast != nil}); s.Broadcast != nil {
			reading.Go(func() { s.readOffers(current, take) })
		}
		var err error
		for err == nil && announced() == s.Broadcast {
			_, err = w.Wait(ctx)
		}
		stop()
		if reading.Wait(); err != nil {
			return
		}
	}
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
