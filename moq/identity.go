package moq

import (
	"fmt"
	"hash/fnv"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
)

// The identity of a broadcast travels with its routes, so that all relays give viewers the same. The first process that has the
// broadcast without one makes it up.

// Identity returns the broadcast's; nil before an origin has had it.
func (b *Broadcast) Identity() *route.Identity { return b.identity.Load() }

// AnnounceAs is Announce for a publisher that can state its identity; nil = it does not.
func (n *Neighbour) AnnounceAs(now time.Time, path string, s Source, r route.Route, id *route.Identity) {
	n.announce(now, path, supply{source: s, identity: id}, r)
}

// identifyLocked gives a broadcast the identity of its serving route. If that has none, the broadcast keeps its own.
func (o *Origin) identifyLocked(b *Broadcast, serving supply) {
	if serving.identity != nil {
		b.identity.Store(serving.identity)
	} else if b.identity.Load() == nil {
		o.minted++
		b.identity.Store(mint(o.id, o.minted, uint64(o.now.UnixNano())))
	}
}

// identityLocked returns the identity to announce with a route. b is nil if that leads to another publisher than the serving one.
func (n *name) identityLocked(c route.Choice, b *Broadcast) *route.Identity {
	if b != nil {
		return b.Identity()
	}
	s, _ := n.supply(c.Peer)
	return s.identity
}

// Identity returns the one to tell a viewer of a path that has not ended.
func (ev Event) Identity() *route.Identity {
	if ev.identity != nil {
		return ev.identity
	}
	return mint(ev.Route.Publisher())
}

// mint returns an identity that differs for other numbers.
func mint(numbers ...uint64) *route.Identity {
	h := fnv.New64a()
	fmt.Fprint(h, numbers)
	return &route.Identity{Text: strconv.FormatUint(h.Sum64(), 36), Minted: true}
}
