package route

import "slices"

// received is a stored route.
type received struct {
	link           *link
	chain          *chain
	contradictedBy *link     // a neighbour on the route that says that it uses other hops; nil = none
	warm, cold     uint64    // as received
	stated         *Metrics  // see compact; valid if hasMetrics
	arrival        uint64    // counter over the whole table: higher is newer
	at             int32     // index in link.entries
	refused        State     // Looped or TooLong; else Standby
	sendPrice      sendPrice // in the neighbour's height
	planned        planned
	health         routeHealth
	presence       presence // as of the last review
	grade          grade    // the same
	hasMetrics     bool
	outdated       bool // see entry.markOutdated
}

// offered returns the price up to the neighbour, as far as the protocol tells.
func (r *received) offered() (warm, cold uint64) {
	switch {
	case r.hasMetrics:
	case r.link.WireCost == CostOne:
		return r.warm, r.warm
	case r.link.WireCost == CostNone:
		n := uint64(max(r.relays(), 0))
		return n, n
	}
	return r.warm, r.cold
}

// cost returns the price including the last link.
func (r *received) cost() (warm, cold uint64) {
	warm, cold = r.offered()
	return r.addLink(warm), r.addLink(cold)
}

// addLink adds the last link to a cost up to the neighbour.
func (r *received) addLink(cost uint64) uint64 {
	if r.link.Leaving {
		return MaxCost
	}
	return add(cost, r.linkCost())
}

func (r *received) linkCost() uint64 { return add(r.price(), r.surcharge()) }

// surcharge returns that of the last link. A route pays only once for being full, since twice would read as suspect.
func (r *received) surcharge() uint64 {
	if r.health.trouble() == troubleFull && r.upstreamTrouble() == troubleFull {
		return 0
	}
	return r.health.surcharge()
}

// leaving reports whether a relay on the route has sent GOAWAY, which gives it the highest cost.
func (r *received) leaving() bool {
	_, cold := r.offered()
	return r.link.Leaving || cold == MaxCost && r.relays() > 0
}

// add saturates. Both values are at most MaxCost, so the sum cannot overflow.
func add(a, b uint64) uint64 { return min(a+b, MaxCost) }

// relays returns the number of relays between the publisher and us; -1 for broadcasts of this
// process.
func (r *received) relays() int { return len(r.chain.hops) - r.head() }

// head returns how many hops identify the publisher: its id, or a stamp and 0.
func (r *received) head() int {
	if hops := r.chain.hops; len(hops) > 1 && hops[1] == 0 {
		return 2
	}
	return 1
}

// forwarded reports whether a relay forwarded the route, as far as we know. This includes all
// routes of cluster peers, and those of clients with more than one hop: a relay can be a client if
// everybody may do everything, or if a link has its own token.
func (r *received) forwarded() bool {
	return r.link.Trusted || r.relays() > 0
}

// through reports whether the route leads through a relay, or comes from it.
func (r *received) through(id uint64) bool { return through(r.link.ID, r.chain.hops, id) }

// serves reports whether a reader may use the route.
func (r *received) serves(to Reader) bool {
	return !r.through(to.ID) && !(to.Upstream && r.forwarded())
}

func through(via uint64, hops []uint64, id uint64) bool {
	return id != 0 && (via == id || slices.Contains(hops, id))
}

// choice describes the route for callers.
func (r *received) choice(why Reason) Choice {
	warm, cold := r.cost()
	return Choice{Peer: r.link.peer, Hops: r.chain.hops, Warm: warm, Cold: cold, Lingering: r.link.gone, Reason: why}
}

// neighbour identifies the relay behind a link by its hop id, so that a new connection to it counts
// as the same. Without an id it is the connection.
type neighbour struct {
	id   uint64
	peer Peer
}

func (r *received) neighbour() neighbour {
	if id := r.link.ID; id != 0 {
		return neighbour{id: id}
	}
	return neighbour{peer: r.link.peer}
}
