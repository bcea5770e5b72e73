package peering

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

const (
	// departureWait is how long a subscription continues after the publishers that it is for have left. Their last
	// objects have that time to arrive, and a lost route to be replaced.
	departureWait = time.Second
	// loopCheckEvery is how often endOnLoop looks at the feeds of its track.
	loopCheckEvery = 2 * time.Second
)

// EndWithPublishers ends a subscription to the publishers at a relay when they are gone, unless ctx ends first. It
// stores the reason before it makes v leave.
func (p *Peer) EndWithPublishers(ctx context.Context, v *egress.Delivery, relay uint64, reason *atomic.Pointer[error]) {
	end := func(err error) {
		reason.Store(&err)
		v.Leave()
	}
	p.Work.Go(func() { endOnDeparture(ctx, v.Track(), relay, end) })
	p.Work.Go(func() { endOnLoop(ctx, v.Track(), relay, end) })
}

// endOnDeparture calls end when a track continues without the publishers at a relay.
func endOnDeparture(ctx context.Context, t *moq.Track, relay uint64, end func(error)) {
	for {
		if left, _ := t.AwaitDeparture(ctx, relay); !left || timing.Sleep(ctx, departureWait) != nil {
			return
		}
		now, cancel := context.WithTimeout(ctx, 0)
		left, reason := t.AwaitDeparture(now, relay)
		cancel()
		if left {
			finished := moqt.PublishDone{Status: moqt.DoneTrackEnded, Reason: t.EndReason()}
			end(cmp.Or(reason, error(NewRefusal(finished, moq.ErrCancelled))))
			return
		}
	}
}

// endOnLoop calls end when a subscription to the publishers at a relay only keeps a loop of relays alive.
func endOnLoop(ctx context.Context, t *moq.Track, relay uint64, end func(error)) {
	watch := moq.LoopWatch{Track: t, Relay: relay}
	for timing.Sleep(ctx, loopCheckEvery) == nil {
		if watch.Looping(time.Now()) {
			end(moq.ErrUnroutable)
			return
		}
	}
}
