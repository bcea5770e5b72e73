package peering

import (
	"context"
	"sync/atomic"

	"golang.org/x/time/rate"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// Rates at which a session sends announcements to its peer after a burst of updateBurst. Changes in
// between are combined, and only the last state of each path is sent. Otherwise a publisher that
// keeps changing its price would keep the relay busy with updates to every viewer.
const (
	updateBurst      = 100
	updatesToRelays  = 50 // a second
	updatesToClients = 10
)

// Updates watches announcements for a session's peer.
type Updates struct {
	*moq.Watcher
	pace    Pace
	wide    bool                   // Peer.WideHops
	rights  func() <-chan struct{} // Access.Widened
	widened <-chan struct{}        // nil = they stay as they are
}

// Updates watches a prefix for the peer, and limits the rate.
func (p *Peer) Updates(prefix string, r moq.Reader) *Updates {
	often := rate.Limit(updatesToClients)
	if p.Access.Peer {
		often = updatesToRelays
	}
	u := &Updates{pace: Pace{rate.NewLimiter(often, updateBurst), &p.Admitted.Egress.AnnouncesLate}, rights: p.Access.Widened, wide: p.WideHops}
	if u.rights != nil {
		u.widened = u.rights() // first, so that no change is missed
	}
	u.Watcher = p.Access.Origin.Watch(p.Path(prefix), r)
	return u
}

// Next returns the next change, with a hop list that the peer's protocol can carry.
func (u *Updates) Next() (moq.Event, bool) {
	ev, ok := u.Watcher.Next()
	if !u.wide {
		ev.Route.Hops = route.NarrowHops(ev.Route.Hops)
	}
	return ev, ok
}

// Await waits for a change, and until it may be sent.
func (u *Updates) Await(ctx context.Context) error {
	select {
	case <-u.Changed():
	case <-u.widened:
		u.widened = u.rights()
		u.Recheck()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if err := u.pace.Await(ctx); err != nil {
		return err
	}
	select {
	case <-u.Changed(): // include what has changed in the meantime
	default:
	}
	return nil
}

// mostAnnouncements is how many announcements per second a peer can send after a burst.
const mostAnnouncements = 10_000

// Pace is a rate limit.
type Pace struct {
	limit *rate.Limiter
	late  *atomic.Uint64 // counts delays
}

// AnnouncePace limits the announcements of a peer that can have this many. They cost us, and
// everybody who watches, more than the peer.
func AnnouncePace(announcements int, late *atomic.Uint64) Pace {
	return Pace{rate.NewLimiter(min(mostAnnouncements, rate.Limit(announcements)), announcements), late}
}

// Await waits until the limit allows the next one.
func (p Pace) Await(ctx context.Context) error {
	wait := p.limit.Reserve().Delay()
	if wait == 0 {
		return nil
	}
	p.late.Add(1)
	return timing.Sleep(ctx, wait)
}
