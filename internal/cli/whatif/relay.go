package whatif

import (
	"slices"

	"github.com/moqmesh/moqmesh/internal/route"
)

// relay is a routing table, and what the sessions of a real relay do for it.
type relay struct {
	mesh       *mesh
	id         string
	hop        uint64
	table      *route.Table
	sessions   []*session
	byPeer     map[route.Peer]*session
	publishers map[string]*session // by their region
	streams    []demand            // by index in mesh.streams
}

// demand is who wants a stream at a relay, and where the relay gets it.
type demand struct {
	viewers bool
	readers int      // other relays
	from    *session // nil = it is not subscribed
	changed bool     // since the last act
}

// session is one end of a link.
type session struct {
	relay    *relay
	peer     route.Peer
	far      *session // the other end; nil = the publishers are there
	upstream bool     // the other end gets nothing that came from relays
	closed   bool
	told     []*route.Route // by stream; nil = not announced
	pulled   []bool         // by stream: the other end is subscribed
}

func newRelay(m *mesh, id string) *relay {
	hop := m.hop(id)
	return &relay{
		mesh: m, id: id, hop: hop, table: route.New(route.Config{Self: hop}),
		publishers: make(map[string]*session), byPeer: make(map[route.Peer]*session), streams: make([]demand, len(m.streams)),
	}
}

func (r *relay) open() *session {
	r.mesh.peers++
	s := &session{relay: r, peer: r.mesh.peers, told: make([]*route.Route, len(r.streams)), pulled: make([]bool, len(r.streams))}
	r.sessions, r.byPeer[s.peer] = append(r.sessions, s), s
	for i := range r.streams {
		r.streams[i].changed = true
	}
	return s
}

func (r *relay) close(s *session) {
	for i := range r.streams {
		s.receive(message{stream: i, subscribe: true})
	}
	s.closed = true
	r.sessions = slices.DeleteFunc(r.sessions, func(o *session) bool { return o == s })
	delete(r.byPeer, s.peer)
	r.note(r.table.Lose(r.mesh.now, s.peer))
}

// publish connects the publisher of a stream, or changes its price. Those of one region share a session.
func (r *relay) publish(stream int, standby bool) *session {
	region := r.mesh.streams[stream].Region
	s := r.publishers[region]
	if s == nil || s.closed {
		s = r.open()
		r.publishers[region] = s
	}
	l := route.Link{ID: r.mesh.hop(Publishers)}
	if standby {
		l.Declared = route.PriceOf(standbyCost)
	}
	s.set(l)
	s.receive(message{stream: stream, on: true, route: route.Route{Hops: []uint64{l.ID}}})
	return s
}

func (r *relay) watch(stream int, on bool) {
	r.streams[stream].viewers = on
	r.carry(stream)
	r.note(r.table.View(r.mesh.now, r.mesh.streams[stream].Name, on))
}

func (r *relay) carry(stream int) {
	d := &r.streams[stream]
	d.changed = true
	r.note(r.table.Carry(r.mesh.now, r.mesh.streams[stream].Name, d.wanted()))
}

func (d *demand) wanted() bool { return d.viewers || d.readers > 0 }

func (r *relay) note(changes []route.Change) {
	for _, c := range changes {
		r.streams[r.mesh.byName[c.Name]].changed = true
	}
}

// source returns the session of a stream's serving route; nil = there is none.
func (r *relay) source(stream int) *session {
	c, ok := r.table.Serving(r.mesh.streams[stream].Name)
	if !ok {
		return nil
	}
	return r.byPeer[c.Peer]
}

// act sends the announcements and subscriptions that follow from the table's changes.
func (r *relay) act() {
	for i := range r.streams {
		d := &r.streams[i]
		if !d.changed {
			continue
		}
		d.changed = false
		for _, s := range r.sessions {
			s.announce(i)
		}
		var from *session
		if d.wanted() {
			from = r.source(i)
		}
		if from != d.from {
			d.from.send(message{stream: i, subscribe: true})
			from.send(message{stream: i, subscribe: true, on: true})
			d.from = from
		}
	}
}

func (s *session) set(l route.Link) {
	l.Stamp = uint64(s.peer) // unused, as all hops are known
	s.relay.note(s.relay.table.SetLink(s.relay.mesh.now, s.peer, l))
}

// announce tells the other end its route to a stream, if that has changed.
func (s *session) announce(stream int) {
	if s.far == nil {
		return
	}
	r, told := s.relay, s.told[stream]
	reader := route.Reader{ID: s.far.relay.hop, Upstream: s.upstream, Metrics: true}
	c, ok := r.table.Offer(r.mesh.streams[stream].Name, reader)
	if ok && r.mesh.stale(c.Hops) {
		if serving, _ := r.table.Serving(r.mesh.streams[stream].Name); !r.mesh.stale(serving.Hops) && s.pulled[stream] {
			return // the new route follows after a delay, and a withdrawal would drive the subscriber away
		}
	}
	switch ok = ok && !r.mesh.stale(c.Hops); {
	case !ok && told != nil:
		s.told[stream] = nil
		s.send(message{stream: stream})
	case ok && (told == nil || told.Warm != c.Warm || told.Cold != c.Cold || !told.Metrics.Equal(c.Metrics) ||
		!slices.Equal(told.Hops[:len(told.Hops)-1], c.Hops)):
		s.told[stream] = &route.Route{Hops: append(slices.Clip(c.Hops), r.hop), Warm: c.Warm, Cold: c.Cold, Metrics: c.Metrics}
		s.send(message{stream: stream, on: true, route: *s.told[stream]})
	}
}

// send does nothing without a relay at the other end.
func (s *session) send(msg message) {
	if s != nil && s.far != nil {
		msg.to = s.far
		s.relay.mesh.inFlight = append(s.relay.mesh.inFlight, msg)
	}
}

func (s *session) receive(msg message) {
	r := s.relay
	now, name := r.mesh.now, r.mesh.streams[msg.stream].Name
	switch {
	case s.closed, msg.subscribe && msg.on == s.pulled[msg.stream]:
	case msg.subscribe:
		s.pulled[msg.stream] = msg.on
		if msg.on {
			r.streams[msg.stream].readers++
		} else {
			r.streams[msg.stream].readers--
		}
		r.note(r.table.Feed(now, name, s.peer, msg.on))
		r.carry(msg.stream)
	case msg.on:
		changes, _ := r.table.Learn(now, s.peer, name, msg.route) // a refused route is no route
		r.note(changes)
	default:
		r.note(r.table.Withdraw(now, s.peer, name))
	}
}
