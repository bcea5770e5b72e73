package cluster

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq/session"
)

// State is the state of a link.
type State uint8

// The states.
const (
	Connecting State = iota // being dialled
	Connected               // up
	Leaving                 // up, but the peer sent a GOAWAY
	Waiting                 // down, until the next dial
	Rejected                // likewise, after the peer rejected us
)

func (s State) String() string {
	return [...]string{"connecting", "connected", "leaving", "waiting", "rejected"}[s]
}

func (s State) up() bool { return s == Connected || s == Leaving }

// PriceSource is where the cost of a link comes from.
type PriceSource uint8

// The sources of prices.
const (
	DefaultPrice  PriceSource = iota // neither side has set one
	DeclaredPrice                    // declared by the peer
	OwnPrice                         // set in the settings of the peer here
	MeasuredPrice                    // measured, as set in the settings of the peer here
)

func (p PriceSource) String() string { return [...]string{"default", "declared", "own", "measured"}[p] }

// Direction returns "inbound" or "outbound".
func Direction(inbound bool) string {
	if inbound {
		return "inbound"
	}
	return "outbound"
}

// LinkStatus is a snapshot of a link. It contains no secrets.
type LinkStatus struct {
	Peer      string        // URL without query; for an inbound link the announced one, or else its address
	Inbound   bool          // the peer dialled
	Owners    []peers.Owner // who wants the link, the deciding owner first; none for an inbound link
	State     State
	Since     time.Time // when State began
	Attempts  uint64    // dials since the link was wanted
	Err       string    // error of the last attempt, "" = none
	Price     uint64    // cost of what we pull over it
	PriceFrom PriceSource
	HopID     uint64       // hop id of the peer; 0 = unknown
	Health    route.Health // as probes have shown
	Capacity  uint64       // stated in its entry, in bit/s; 0 = none
	LastHopID uint64       // the one that it had in its last session, for links that we dial
	Conn      uint64       // number of the session in logs; 0 = none
	Proto     string       // "" without a session
	Remote    string       // address of the peer; "" without a session
	Stats     session.Stats
	Busy      bool // a subscription runs over it; outbound links only
}

// Links returns all links ordered by peer, outbound ones first.
func (c *Cluster) Links() []LinkStatus {
	healths := c.cfg.Origin.Healths()
	c.mu.Lock()
	defer c.mu.Unlock()
	var list []LinkStatus
	for _, k := range slices.Sorted(maps.Keys(c.links)) {
		s := c.links[k].snapshot()
		s.Owners = c.set.Owners(k)
		list = append(list, s)
	}
	begin := len(list)
	if len(c.inbound) > 0 {
		names := c.adverts.Names()
		for in := range c.inbound {
			list = append(list, in.status(names[in.Setup.Hop], c.neighbours.quote(in.Setup.Hop)))
		}
	}
	for i := range list {
		list[i].Health = healths[list[i].HopID]
	}
	slices.SortFunc(list[begin:], func(a, b LinkStatus) int {
		return cmp.Or(cmp.Compare(a.Peer, b.Peer), cmp.Compare(a.Conn, b.Conn))
	})
	return list
}

// HopID returns the hop id of a relay that we dial or that announces itself; 0 = unknown.
func (c *Cluster) HopID(k peers.Key) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l := c.links[k]; l != nil {
		if id := l.hopID(); id != 0 {
			return id
		}
	}
	n, _ := c.adverts.Node(k)
	return n.Route.Origin()
}

// NodeStatus is a relay that we dial or that announces itself.
type NodeStatus struct {
	Node      string // URL without query
	HopID     uint64 // 0 = unknown
	Announced bool   // it currently announces itself, over Route
	Route     peers.Route
	Links     []LinkStatus
}

// Nodes returns the known relays by URL, except this one. An inbound link belongs to the relay that is the only one to
// announce its hop id; if there is none, it appears in Links only.
func (c *Cluster) Nodes() []NodeStatus {
	byNode := make(map[string]*NodeStatus)
	c.mu.Lock()
	for _, n := range c.adverts.Nodes() {
		if n.Key != c.own {
			byNode[string(n.Key)] = &NodeStatus{Node: string(n.Key), HopID: n.Route.Origin(), Announced: n.Live, Route: n.Route}
		}
	}
	c.mu.Unlock()
	for _, l := range c.Links() {
		n := byNode[l.Peer]
		if n == nil && l.Inbound {
			continue
		}
		if n == nil {
			n = &NodeStatus{Node: l.Peer}
			byNode[l.Peer] = n
		}
		n.HopID = cmp.Or(l.HopID, n.HopID)
		n.Links = append(n.Links, l)
	}
	nodes := make([]NodeStatus, 0, len(byNode))
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		nodes = append(nodes, *byNode[node])
	}
	return nodes
}

func (l *link) hopID() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.status.HopID
}

// snapshot returns the status with current measurements.
func (l *link) snapshot() LinkStatus {
	l.mu.Lock()
	s := l.status
	l.mu.Unlock()
	if live := l.session(); live != nil {
		s.Stats, s.Busy = live.Stats(), !live.Idle()
	}
	return s
}

// Serving returns the current session with a peer that we dialled; nil = none.
func (c *Cluster) Serving(peer peers.Key) Session {
	c.mu.Lock()
	l := c.links[peer]
	c.mu.Unlock()
	if l == nil {
		return nil
	}
	return l.session()
}

// session returns the current session; nil = none.
func (l *link) session() Session {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.serving
}

// publish updates the status for other goroutines.
func (l *link) publish() {
	s := LinkStatus{Peer: string(l.key), State: l.state(), Attempts: l.attempts, Err: l.lastErr, Capacity: l.entry.Capacity}
	var serving Session
	s.Price, s.PriceFrom = l.pricing()
	if l.live != nil {
		d := l.live.session
		s.HopID, s.Conn, s.Proto, s.Remote, serving = l.live.id, d.Conn, d.Proto, d.Remote, d.Session
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	s.Since, s.LastHopID = l.status.Since, cmp.Or(s.HopID, l.status.LastHopID)
	if s.State != l.status.State || s.Since.IsZero() {
		s.Since = time.Now()
	}
	if s.HopID != l.status.HopID {
		signal(l.c.identified)
	}
	l.status, l.serving = s, serving
}

func (l *link) state() State {
	switch {
	case l.rejected && !l.counted:
		return Rejected // also during the next attempt, which changes nothing so far
	case l.live != nil && l.live.leaving:
		return Leaving
	case l.live != nil:
		return Connected
	case l.next != nil || l.attempts == 0:
		return Connecting
	}
	return Waiting
}

// pricing returns the current cost and its source.
func (l *link) pricing() (uint64, PriceSource) {
	switch q := l.quote(); {
	case q.price.OK:
		return q.price.V, q.from
	case l.live != nil && l.live.setup.Cost.OK:
		return l.live.setup.Cost.V, DeclaredPrice
	}
	return 1, DefaultPrice
}

// Counters are totals since the start.
type Counters struct {
	Dials      atomic.Uint64 // attempts to connect to a peer
	Failures   atomic.Uint64 // failed attempts, and sessions that ended with an error
	Rejections atomic.Uint64 // failures because the peer rejected us
	Closes     atomic.Uint64 // sessions that ended without an error

	Replacements atomic.Uint64 // sessions replaced after a change of settings
	Migrations   atomic.Uint64 // links moved by a peer's GOAWAY
	Overstays    atomic.Uint64 // replaced sessions that had to be closed at their deadline
	Reprices     atomic.Uint64 // changes of a link's cost

	AdvertsInvalid atomic.Uint64 // announcements that are not a valid peer
	AdvertsFull    atomic.Uint64 // announcements beyond peers.MaxAdverts
	AdvertsForged  atomic.Uint64 // announcements by sessions that are not peers
	Crowded        atomic.Uint64 // dials of relays known from gossip only that were delayed
	Twins          atomic.Uint64 // pairs of relays found with the same hop id
	Alarms         atomic.Uint64 // minutes without any link
}
