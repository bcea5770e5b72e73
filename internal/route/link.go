package route

import (
	"fmt"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// MaxCost is the highest cost, and that of all routes of a leaving peer.
const MaxCost = wire.MaxVarint

// Peer identifies a source of routes in this process: a connection, or a publication of the process
// itself. It is not sent to others and never reused.
type Peer uint64

// Local is what this process publishes.
const Local Peer = 0

const firstOwn Peer = 1 << 63

// Own is a further publication of this process, so that a name can have several. The caller chooses
// n, below 2^63.
func Own(n uint64) Peer { return firstOwn | Peer(n) }

// IsLocal reports whether the source is this process: Local, or one of Own. These have no link.
// Their routes have no hops, and the price of the publication.
func (p Peer) IsLocal() bool { return p == Local || p >= firstOwn }

// Price is the price of a link, without a unit. The zero value is no price.
type Price struct {
	Cost uint64 // values above MaxCost count as MaxCost
	Set  bool
}

// PriceOf returns the price c.
func PriceOf(c uint64) Price { return Price{c, true} }

// CostKind is what announcements of a protocol say about costs.
type CostKind uint8

const (
	// CostTwo: warm and cold; moq-lite-06 and later.
	CostTwo CostKind = iota
	// CostOne: one number for both, received as Warm; moq-lite-06-wip, and MoQ Transport with the
	// cluster extension.
	CostOne
	// CostNone: no costs; the number of hops is used for both.
	CostNone
)

// Link describes a connection. It can change at any time.
type Link struct {
	// ID is the neighbour's hop id, declared or assigned. 0 = none: no route is known to lead
	// through it.
	ID uint64
	// Own is our price for the link, Declared the peer's. Own takes precedence; without either the
	// price is 1.
	Own, Declared Price
	// Trusted: it is a cluster peer. Otherwise it is a client, and its broadcasts count as
	// published here.
	Trusted bool
	// Watched: we only watch there and pass nothing on. Its routes are never leftovers, which a
	// relay does not show to its viewers.
	Watched bool
	// Leaving: it sent GOAWAY. Its routes cost MaxCost and are used only if there are no others.
	Leaving bool
	// WireCost is what its announcements say about costs.
	WireCost CostKind
	// Stamp replaces the unknown publisher of a hop list that is empty or begins with 0. It is the
	// first hop that others see, so it must be unique for each connection, not 0, and never change.
	Stamp uint64
	// Health is what probes have shown.
	Health Health
	// Capacity is how much we can pull over it, in bit/s; 0 = no limit.
	Capacity uint64
}

// price is added to the cost of each route.
func (l Link) price() uint64 {
	switch {
	case l.Own.Set:
		return min(l.Own.Cost, MaxCost)
	case l.Declared.Set:
		return min(l.Declared.Cost, MaxCost)
	}
	return 1
}

func (l Link) differsOnlyInCapacity(o Link) bool {
	l.Capacity = o.Capacity
	return l == o
}

// priceFrom returns whose price that is.
func (l Link) priceFrom() string {
	switch {
	case l.Own.Set:
		return "own"
	case l.Declared.Set:
		return "declared"
	}
	return "default"
}

// link is a Link with its routes.
type link struct {
	Link
	peer    Peer
	entries []*entry // names that it announces
	pulls   []*entry // names that it pulls from us
	gone    bool     // the connection is lost; its routes linger
	until   instant  // how long they do

	forwards bool   // it has announced broadcasts of others
	listed   uint64 // its id in Table.relays; 0 = it is not there

	senderID  uint64 // its id in sender.links; 0 = it is not there
	peerPrice peerPrice

	surcharged entrySet // names that pay for its bad health, or whose own rate does not fit
	bookings   bookings
	throughput uint64 // see SetThroughput
}

// price is added to the cost of each route.
func (l *link) price() uint64 {
	if l.peer.IsLocal() {
		return 0
	}
	return l.Link.price()
}

// drop removes the route at index i and moves the last one there.
func (l *link) drop(i int32) {
	last := len(l.entries) - 1
	if int(i) != last {
		moved := l.entries[last]
		l.entries[i] = moved
		moved.from(l.peer).at = i
	}
	l.entries[last] = nil
	l.entries = l.entries[:last]
}

// String is for tests and logs.
func (p Peer) String() string {
	if p.IsLocal() {
		return fmt.Sprintf("local%d", p&^firstOwn)
	}
	return fmt.Sprint(uint64(p))
}

// relayIDs counts the connections of each neighbour that is a relay: cluster peers, and those that
// have announced broadcasts of others. A relay without the cluster's credentials otherwise looks
// like a client.
type relayIDs map[uint64]int

// relay reports whether the peer forwards broadcasts of others.
func (l *link) relay() bool { return l.Trusted || l.forwards }

// update applies changes of a link.
func (rs relayIDs) update(l *link) {
	id := l.ID
	if l.gone || !l.relay() {
		id = 0
	}
	if id == l.listed {
		return
	}
	if rs[l.listed]--; rs[l.listed] <= 0 {
		delete(rs, l.listed)
	}
	if l.listed = id; id != 0 {
		rs[id]++
	}
}

// has reports whether a reader is a relay.
func (rs relayIDs) has(id uint64) bool { return id != 0 && rs[id] > 0 }
