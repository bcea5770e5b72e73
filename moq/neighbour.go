package moq

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
)

// Neighbour is a connection's place in an origin, through which the peer's announcements come. Its
// methods are safe for concurrent use.
type Neighbour struct {
	o     *Origin
	id    route.Peer
	relay atomic.Bool         // the peer has announced broadcasts of others
	paths map[string]struct{} // announced paths; guarded by o.mu
	pulls map[string]int      // how often it pulls each announced path from us; guarded by o.mu
	left  bool                // its supplies are removed as their paths are settled; guarded by o.mu

	admits  func(path string) bool         // see AdmitWith; nil = all paths
	onApart func(path string, untold bool) // see OnApart; guarded by o.mu

	conn    Connection   // nil = unknown
	trusted atomic.Bool  // the peer belongs to the cluster
	flows   atomic.Int64 // monitored broadcasts that are pulled from it
	rtt     atomic.Int64 // a time.Duration; 0 = unknown
	lateAt  atomic.Int64 // see Overdue; Unix nanoseconds
	onUse   func()       // guarded by o.mu
	slowAt  time.Time    // when a broadcast last left it because it was too slow; guarded by o.mu

	strainedAt atomic.Int64 // see NoteProbe; Unix nanoseconds
	wire       wireMeter    // what has arrived since the last sample, see NoteProbe
	load       linkLoad
}

// Join adds a connection.
func (o *Origin) Join(now time.Time, l route.Link) *Neighbour {
	n := o.join(func(n uint64) route.Peer { return route.Peer(n) })
	n.SetLink(now, l)
	return n
}

func (o *Origin) join(peer func(n uint64) route.Peer) *Neighbour {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.joined++
	return &Neighbour{o: o, id: peer(o.joined), paths: make(map[string]struct{}), pulls: make(map[string]int)}
}

// SetLink updates the link, and with it the price of its routes.
func (n *Neighbour) SetLink(now time.Time, l route.Link) {
	n.trusted.Store(l.Trusted)
	n.o.update(now, func(now time.Time) []route.Change {
		n.load.stated = l
		return n.o.table.SetLink(now, n.id, n.load.link())
	})
}

// Announce adds a broadcast of the peer or changes its route, which does not affect subscriptions.
// path must be clean (see wire.CleanPath). Invalid routes (with a loop, or too long) are ignored
// until they change.
func (n *Neighbour) Announce(now time.Time, path string, s Source, r route.Route) {
	n.announce(now, path, supply{source: s}, r)
}

func (n *Neighbour) announce(now time.Time, path string, s supply, r route.Route) {
	if route.IsPublication(path) || n.admits != nil && !n.announces(path) && !n.admits(path) {
		return
	}
	if direct := len(r.Hops) == 2 && route.IsShared(r.Hops[0]); len(r.Hops) > 1 && !direct {
		n.relay.Store(true)
	}
	n.learn(now, path, s, r)
}

// AdmitWith sets a function that is asked about each new path of the peer, without the origin's lock. If it returns false, the
// announcement is ignored. Call it before the first Announce.
func (n *Neighbour) AdmitWith(admits func(path string) bool) { n.admits = admits }

func (n *Neighbour) announces(path string) bool {
	n.o.mu.Lock()
	defer n.o.mu.Unlock()
	_, ok := n.paths[path]
	return ok
}

// Relays reports whether the peer has announced broadcasts of others. Then it is a relay, even
// without the cluster's credentials.
func (n *Neighbour) Relays() bool { return n.relay.Load() }

func (n *Neighbour) learn(now time.Time, path string, s supply, r route.Route) {
	s.peer, s.from = n.id, n
	s.surcharged = max(r.Warm, r.Cold) >= route.SurchargeFull
	s.shared = len(r.Hops) > 0 && route.IsShared(r.Hops[0])
	s.foreign = r.Metrics == nil || r.Metrics.Partial
	if len(r.Hops) > 0 {
		s.publisher = r.Hops[0]
	}
	if r.Metrics != nil {
		s.began, s.identity = r.Metrics.Began, r.Metrics.Identity
	}
	n.o.update(now, func(now time.Time) []route.Change {
		known := n.o.names[path]
		if known == nil {
			known = new(name)
			n.o.names[path] = known
			n.o.paths.add(path)
		}
		if s.surcharged {
			n.noteSurchargeLocked(path)
		}
		old, again := known.supply(n.id)
		known.drop(n.id)
		known.supplies = append(known.supplies, s)
		if !route.IsPublication(path) {
			n.paths[path] = struct{}{}
		}
		changes, _ := n.o.table.Learn(now, n.id, path, r) // a refused hop list counts as no route
		if again && !old.identity.Equal(s.identity) {
			changes = append(changes, route.Change{Name: path})
		}
		return changes
	})
}

// Withdraw removes a broadcast. Existing subscriptions continue as long as the peer serves them.
func (n *Neighbour) Withdraw(now time.Time, path string) {
	n.o.update(now, func(now time.Time) []route.Change {
		n.dropLocked(path)
		return n.o.table.Withdraw(now, n.id, path)
	})
}

// Unanswered reports that the peer does not answer requests for a path. For a while it is used only
// if there is no other route. changed: this has changed something.
func (n *Neighbour) Unanswered(now time.Time, path string) (changed bool) {
	n.o.update(now, func(now time.Time) []route.Change {
		changes := n.o.table.Unanswered(now, n.id, path)
		changed = len(changes) > 0
		return changes
	})
	return changed
}

// Answered undoes Unanswered.
func (n *Neighbour) Answered(now time.Time, path string) {
	n.o.update(now, func(now time.Time) []route.Change { return n.o.table.Answered(now, n.id, path) })
}

// Pull records that the peer, another relay, pulls a path from us. We then avoid routes through it
// if there is another one. release undoes this.
func (n *Neighbour) Pull(now time.Time, path string) (release func(now time.Time)) {
	at := ""
	n.o.update(now, func(now time.Time) []route.Change {
		at = n.o.announcedLocked(path)
		return n.pullLocked(now, at, 1)
	})
	return func(now time.Time) {
		n.o.update(now, func(now time.Time) []route.Change { return n.pullLocked(now, at, -1) })
	}
}

func (n *Neighbour) pullLocked(now time.Time, path string, more int) []route.Change {
	n.pulls[path] += more
	switch pulls := n.pulls[path]; {
	case pulls == 0:
		delete(n.pulls, path)
		return n.o.table.Feed(now, path, n.id, false)
	case pulls == 1 && more > 0:
		return n.o.table.Feed(now, path, n.id, true)
	}
	return nil
}

// Offers is the number of broadcasts that the peer announces.
func (n *Neighbour) Offers() int {
	n.o.mu.Lock()
	defer n.o.mu.Unlock()
	return len(n.paths)
}

// Offered returns the paths that the peer announces, in no order.
func (n *Neighbour) Offered() []string {
	n.o.mu.Lock()
	defer n.o.mu.Unlock()
	return slices.Collect(maps.Keys(n.paths))
}

// Leave removes the connection and all its announcements.
func (n *Neighbour) Leave(now time.Time) {
	n.o.update(now, func(now time.Time) []route.Change {
		n.left, n.paths = true, make(map[string]struct{})
		return n.o.table.Lose(now, n.id)
	})
}

// dropLocked removes the supply of a path.
func (n *Neighbour) dropLocked(path string) {
	delete(n.paths, path)
	known := n.o.names[path]
	if known == nil {
		return
	}
	known.drop(n.id)
	n.o.forgetLocked(path, known)
}
