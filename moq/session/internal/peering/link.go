package peering

import (
	"context"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Link is the session's place in an origin: it identifies the peer's announcements and sets the
// price of pulling from it. The zero value knows nothing about the peer.
type Link struct {
	mu   sync.Mutex // guards what follows, and is held while the origin is updated
	link route.Link
	n    *moq.Neighbour // nil until the session asks for announcements
}

// Join adds the session to an origin.
func (k *Link) Join(o *moq.Origin) *moq.Neighbour {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.n = o.Join(time.Now(), k.link)
	return k.n
}

// Offers is [moq.Neighbour.Offers], none while the session asks for no announcements.
func (k *Link) Offers() int {
	k.mu.Lock()
	n := k.n
	k.mu.Unlock()
	if n == nil {
		return 0
	}
	return n.Offers()
}

// Change updates the link, and with it the price of its routes.
func (k *Link) Change(f func(l *route.Link)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	f(&k.link)
	if k.n != nil {
		k.n.SetLink(time.Now(), k.link)
	}
}

// SetCost sets our price for pulling from the peer. If it is absent, the peer's own price applies,
// or 1.
func (k *Link) SetCost(cost lite.Optional) {
	k.Change(func(l *route.Link) { l.Own = route.Price{Cost: cost.V, Set: cost.OK} })
}

// SetCapacity sets how much we can pull from the peer, in bit/s; 0 = no limit.
func (k *Link) SetCapacity(bits uint64) { k.Change(func(l *route.Link) { l.Capacity = bits }) }

// relay returns the peer's place in the origin if it is known to be a relay, or else nil.
func (k *Link) relay() *moq.Neighbour {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.n == nil || !k.link.Trusted && !k.n.Relays() {
		return nil
	}
	return k.n
}

func (k *Link) toRelay() bool { return k.relay() != nil }

// Pull records that the peer pulls an absolute path through us, which matters if it is another
// relay. release ends that after some time, or when ctx ends.
func (k *Link) Pull(ctx context.Context, path string) (release func(after time.Duration)) {
	n := k.relay()
	if n == nil {
		return func(time.Duration) {}
	}
	over := n.Pull(time.Now(), path)
	return func(after time.Duration) {
		timing.Sleep(ctx, after)
		over(time.Now())
	}
}

// rerouting is how long a request waits for our route to change away from the peer that sent it.
// Changes reach us after a delay (300 ms) and the time they travel.
const rerouting = 2 * time.Second

// Find returns the broadcast that serves an absolute path for the peer. If nobody announces it, the
// origin may look elsewhere.
func (p *Peer) Find(ctx context.Context, path string, r moq.Reader) (*moq.Broadcast, string, error) {
	waiting, cancel := context.WithTimeout(ctx, rerouting)
	defer cancel()
	b, suffix, err := p.Access.Origin.Await(waiting, path, r)
	if err != nil && p.Access.Origin.Seek(ctx, path, r) {
		return p.Access.Origin.Find(path, r)
	}
	return b, suffix, err
}
