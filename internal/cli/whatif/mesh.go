package whatif

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

const (
	// latency is that of every link.
	latency = 10 * time.Millisecond
	// patience is how long a mesh may take to become quiet: twice the longest wait of a table before it changes a route.
	patience = 2 * time.Minute
	// ratings is how often relays may measure their streams anew before the mesh counts as restless.
	ratings = 10
	// standbyCost is what a publisher declares at each origin but its first, as client.Relays does.
	standbyCost = 1 << 22
	// Publishers is the key of their hop id in [Question.HopIDs].
	Publishers = ""
)

// mesh is relays that exchange messages in simulated time.
type mesh struct {
	now     time.Time
	streams []Stream
	byName  map[string]int // index in streams
	hopIDs  map[string]uint64
	// roundTrips has those that the API has measured between regions, by [fleet.Pair].
	roundTrips map[[2]string]time.Duration
	relays     []*relay
	byID       map[string]*relay
	sessions   map[[2]string]*session // the dialler's end, by dialler and peer
	plan       *treeplan.Plan         // that the relays follow; nil = none
	lost       []uint64               // hop ids
	inFlight   []message
	peers      route.Peer // the last one given out
	restless   bool       // it did not become quiet in time
}

// message is an announcement, a subscription, or the end of one.
type message struct {
	to        *session
	stream    int
	subscribe bool // else it is about an announcement
	on        bool
	route     route.Route
}

func newMesh(streams []Stream, hopIDs map[string]uint64, roundTrips map[[2]string]time.Duration) *mesh {
	m := &mesh{
		now: epoch, streams: streams, hopIDs: hopIDs, roundTrips: roundTrips,
		byName: make(map[string]int), byID: make(map[string]*relay), sessions: make(map[[2]string]*session),
	}
	for i, s := range streams {
		m.byName[s.Name] = i
	}
	return m
}

// become starts and ends relays and sessions, and changes prices, until the mesh is a network.
func (m *mesh) become(n network) {
	for _, id := range n.relays {
		if m.byID[id] == nil {
			m.byID[id] = newRelay(m, id)
			m.relays = append(m.relays, m.byID[id])
		}
	}
	wanted := make(map[*session]bool)
	for _, l := range n.links {
		near, far := m.byID[l.dialler], m.byID[l.ID]
		s := m.sessions[[2]string{l.dialler, l.ID}]
		if s == nil || s.closed {
			s = near.open()
			s.far = far.open()
			s.far.far, m.sessions[[2]string{l.dialler, l.ID}] = s, s
		}
		s.upstream = l.Upstream
		s.set(route.Link{ID: far.hop, Trusted: true, Own: route.PriceOf(l.Cost), Capacity: l.Capacity})
		s.far.set(route.Link{ID: near.hop, Trusted: true, Declared: route.PriceOf(l.Egress), Capacity: l.back})
		wanted[s], wanted[s.far] = true, true
	}
	for stream, s := range m.streams {
		for i, id := range n.originsFor(s.Region) {
			wanted[m.byID[id].publish(stream, i > 0)] = true
		}
	}
	for _, r := range m.relays {
		for _, s := range slices.Clone(r.sessions) {
			if !wanted[s] {
				r.close(s)
			}
		}
		if !n.has(r.id) {
			delete(m.byID, r.id)
			m.lost = append(m.lost, r.hop)
		}
	}
	m.relays = slices.DeleteFunc(m.relays, func(r *relay) bool { return m.byID[r.id] == nil })
	m.follow(n.file, n.plan)
	m.settle()
}

// stale reports whether a route leads through a lost relay. Real relays pass such routes on, ever longer ones, until each
// has been withdrawn. In a dense mesh that takes most of the time, so the simulation withdraws them at once.
func (m *mesh) stale(hops []uint64) bool {
	return slices.ContainsFunc(m.lost, func(id uint64) bool { return slices.Contains(hops, id) })
}

// hop returns the hop id of a relay, or of the publishers.
func (m *mesh) hop(id string) uint64 {
	if m.hopIDs[id] == 0 {
		m.hopIDs[id] = uint64(len(m.hopIDs)) + 1
	}
	return m.hopIDs[id]
}

// watch makes the edges pull what their viewers want, and nothing else.
func (m *mesh) watch(a audience) {
	for _, r := range m.relays {
		for i := range m.streams {
			r.watch(i, a[r.id].pulls(i) > 0)
		}
	}
	m.settle()
}

// settle lets time pass until routes stay as they are, also after the relays have compared rates with capacities.
func (m *mesh) settle() {
	rates := make(map[string]uint64, len(m.streams))
	for _, s := range m.streams {
		rates[s.Name] = uint64(s.Mbps * 1e6)
	}
	for range ratings {
		m.run()
		changed := false
		for _, r := range m.relays {
			changes := r.table.SetRates(m.now, rates)
			r.note(changes)
			changed = changed || len(changes) > 0
		}
		if !changed {
			return
		}
	}
	m.run()
	m.restless = true
}

// run delivers messages and runs timers until there are none.
func (m *mesh) run() {
	for end := m.now.Add(patience); ; {
		var next time.Time
		for _, r := range m.relays {
			r.act()
			if due := r.table.Next(); !due.IsZero() && (next.IsZero() || due.Before(next)) {
				next = due
			}
		}
		if len(m.inFlight) > 0 {
			next = m.now.Add(latency)
		}
		if next.IsZero() || next.After(end) {
			m.restless = m.restless || len(m.inFlight) > 0
			return
		}
		m.now = next
		for _, msg := range m.inFlight {
			msg.to.receive(msg)
		}
		m.inFlight = m.inFlight[:0]
		for _, r := range m.relays {
			r.note(r.table.Advance(m.now))
		}
	}
}

// serves reports whether a relay works and has a route.
func (m *mesh) serves(id string) bool { return m.way(id, 0) != nil }

// way returns the relays that a stream passes, from the publisher's to this one; nil = it does not arrive.
func (m *mesh) way(id string, stream int) (way []string) {
	for r := m.byID[id]; r != nil && len(way) < len(m.relays); {
		way = append(way, r.id)
		s := r.source(stream)
		if s == nil {
			return nil
		}
		if s.far == nil {
			slices.Reverse(way)
			return way
		}
		r = s.far.relay
	}
	return nil
}
