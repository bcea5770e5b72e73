package moqlite

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// learnt is a path that the peer announces.
type learnt struct {
	id      uint64 // 06-wip and later
	suffix  string
	path    string    // in our origin
	source  *upstream // nil: the peer may not publish it
	release func()    // from [peering.Peer.Publishing]
}

// namespaceOf returns the path itself, unless it is that of a publication.
func namespaceOf(path string) string {
	if p, ok := route.ParsePublication(path); ok {
		return p.Namespace
	}
	return path
}

// discovery reads the peer's announcements and updates our origin. It belongs to one goroutine.
type discovery struct {
	s   *Session
	n   *moq.Neighbour
	hop uint64 // the peer's hop id, from ANNOUNCE_OK

	bySuffix map[string]*learnt
	byID     map[uint64]*learnt
	sources  peering.Sources[*upstream]
	taken    int    // how many of them are in our origin
	refused  uint64 // active ids that are not in byID, as they were refused
	next     uint64 // id of the next START
	pace     peering.Pace
	metrics  []byte          // of the announcement that comes next
	identity *route.Identity // of the same, on 07
}

// newDiscovery adds the session to our origin.
func (s *Session) newDiscovery() *discovery {
	d := &discovery{s: s, bySuffix: make(map[string]*learnt), byID: make(map[uint64]*learnt)}
	d.pace = peering.AnnouncePace(s.peer.Limits.Announcements, &s.peer.Admitted.Ingress.AnnouncesLate)
	d.n = s.peer.Join(s.wireCost(), s.routesTracks)
	return d
}

// discover requests all announcements and reads them until the stream ends.
func (s *Session) discover(ctx context.Context) error {
	d := s.newDiscovery()
	defer func() { d.n.Leave(time.Now()) }()
	stream, err := s.peer.Conn.OpenStream(ctx)
	if err != nil {
		return fmt.Errorf("open announce stream: %w", err)
	}
	defer context.AfterFunc(ctx, func() { stream.Stop(core.StreamCancelled) })()
	stream.SetPriority(peering.ControlUrgency)
	ask := lite.AnnounceRequest{ExcludeHop: s.peer.Access.Origin.ID()}
	b := ask.Append(lite.StreamAnnounce.Append(nil, s.v), s.v)
	if err := s.send(stream, core.ClassAnnounce, b); err != nil {
		return fmt.Errorf("request announcements: %w", err)
	}
	if s.v.HasSetup() {
		if _, err := s.PeerSetup(ctx); err != nil { // it has the peer's hop id and price
			return err
		}
		s.learnSetup(s.peerSetup)
	}
	err = d.read(bufio.NewReaderSize(countReads{stream, s, core.ClassAnnounce}, 256))
	stream.Reset(core.StreamCancelled)
	if err == io.EOF { // the peer has nothing more to announce
		d.endAll()
	}
	// A stream can learn of the end before its connection does, whose cause tells a lost publisher from one that has left.
	if err == io.EOF || core.Ended(err) && peering.EndsSoon(ctx) || ctx.Err() != nil {
		return nil
	}
	var reset *core.StreamError
	if errors.As(err, &reset) && s.peer.Config.Server {
		return nil // a client that refuses announces nothing
	}
	if reset != nil && peering.EndsSoon(ctx) {
		return nil
	}
	if peering.IsViolation(err) {
		return err // it has its own code
	}
	return peering.Violated("announcements: %w", err)
}

// countReads counts the bytes read from a control stream.
type countReads struct {
	io.Reader
	s     *Session
	class core.Class
}

func (c countReads) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.s.peer.Counters().Control.Received[c.class].Add(uint64(n))
	return n, err
}

// start adds a path, or returns nil if it is refused. Paths that the peer may not publish are kept
// too, so that later messages about them make sense, but do not count towards the limit.
func (d *discovery) start(suffix string, hops []uint64, cost lite.Cost) (*learnt, error) {
	if d.bySuffix[suffix] != nil {
		return nil, fmt.Errorf("path %q is already announced", suffix)
	}
	granted, release := d.s.peer.Publishing(namespaceOf(suffix))
	l := &learnt{path: d.s.peer.Path(suffix), suffix: suffix, release: release}
	if !d.admit(l, granted) {
		release()
		return nil, nil
	}
	d.bySuffix[suffix] = l
	d.s.peer.Admitted.Ingress.AnnouncesStarted.Add(1)
	d.use(l, hops, cost)
	return l, nil
}

// admit checks a new path against the limits, and gives it a source if the peer may publish it.
func (d *discovery) admit(l *learnt, granted bool) bool {
	switch most := d.s.peer.Limits.Announcements; {
	case !granted && len(d.bySuffix)-d.taken >= most:
		return false
	case !granted: // no version can tell the peer
		d.s.noteDenied.Do(func() { d.s.peer.Log.Info("peer may not publish this", "path", l.suffix) })
	case !wire.PathFits(l.path):
		d.s.peer.Surplus(core.LimitPaths, fmt.Errorf("path of %d bytes", len(l.path)))
		return false
	case d.taken >= most:
		d.s.peer.Surplus(core.LimitAnnouncements, fmt.Errorf("more than %d announcements", most))
		return false
	default:
		l.source = d.sources.Take(namespaceOf(l.suffix), d.newSource)
		d.taken++
	}
	return true
}

func (d *discovery) newSource(namespace string) *upstream {
	watchdog := ingress.NewWatchdog(d.n, d.s.peer.Path(namespace), d.s.peer.Limits.Request, d.s.peer.Silent)
	return &upstream{s: d.s, path: namespace, watchdog: watchdog, identity: wireIdentity(d.identity)}
}

func (d *discovery) end(l *learnt) {
	l.release()
	d.s.peer.Admitted.Ingress.AnnouncesEnded.Add(1)
	if l.source != nil {
		d.taken--
		d.sources.Release(l.source.path)
		d.n.Withdraw(time.Now(), l.path)
	}
	delete(d.bySuffix, l.suffix)
	delete(d.byID, l.id)
}

func (d *discovery) endAll() {
	for _, l := range d.bySuffix {
		d.end(l)
	}
}

// use updates the route in our origin.
func (d *discovery) use(l *learnt, hops []uint64, cost lite.Cost) {
	if l.source == nil {
		return
	}
	if d.pace.Await(d.s.peer.Conn.Context()) != nil {
		return // the session has ended
	}
	if d.s.v >= lite.V05 && d.s.v < lite.V07 { // the sender leaves itself out
		hops = append(slices.Clone(hops), d.hop)
	}
	r := d.s.peer.Route(route.Route{Hops: hops, Warm: cost.Warm, Cold: cost.Cold}, d.metrics)
	if p, ok := route.ParsePublication(l.path); ok && l.suffix != "" && d.s.routesTracks() {
		d.n.AnnouncePublication(time.Now(), p, l.source, r)
	} else {
		d.n.AnnounceAs(time.Now(), l.path, l.source, r, d.identity)
	}
}

// wireCost returns which costs announcements of this version carry.
func (s *Session) wireCost() route.CostKind {
	switch {
	case s.v == lite.V06:
		return route.CostTwo
	case s.v.HasCost():
		return route.CostOne
	}
	return route.CostNone
}

// learnSetup applies what the peer's SETUP says about the link.
func (s *Session) learnSetup(setup lite.Setup) {
	s.peer.Link.Change(func(l *route.Link) {
		l.ID, l.Declared = cmp.Or(setup.Hop, l.ID), route.Price{Cost: setup.Cost.V, Set: setup.Cost.OK}
	})
}
