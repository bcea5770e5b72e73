package ietf

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// discover requests all namespaces and reads the answers until the request ends. If the peer
// refuses, it can still advertise namespaces itself.
func (s *Session) discover(ctx context.Context) error {
	x, answer, err := s.request(ctx, func(id uint64) moqt.Message {
		return moqt.SubscribeNamespace{
			RequestID: id, Wants: moqt.WantNamespaces, Params: moqt.Params{Hidden: s.peerSetup.Hidden},
		}
	})
	switch {
	case peering.IsViolation(err):
		return err
	case err != nil:
		s.peer.Log.Debug("peer lists no namespaces", "err", err)
		return nil
	}
	if _, ok := answer.(moqt.RequestOK); !ok {
		return unexpected(answer)
	}
	listed := make(map[string]func()) // what withdraws each, by its fields
	for {
		m, err := x.receive(ctx)
		if peering.IsViolation(err) {
			return err
		}
		if err != nil {
			x.done()
			if s.lost(err) {
				return nil // the session has ended, which is not a withdrawal
			}
			for _, withdraw := range listed {
				withdraw()
			}
			return nil
		}
		if err := s.takeListed(listed, m); err != nil {
			return err
		}
	}
}

// takeListed handles a message about the peer's namespaces.
func (s *Session) takeListed(listed map[string]func(), m moqt.Message) error {
	switch m := m.(type) {
	case moqt.Namespace:
		key := strings.Join(m.Suffix, "\x00")
		_, again := listed[key]
		switch err := s.learn(m.Suffix, m.Route, again); { // there is no way to refuse it
		case err == nil && !again:
			listed[key] = s.publishNamespace(m.Suffix)
		case errors.Is(err, errUnauthorized):
			s.noteIgnored(m.Suffix)
		}
	case moqt.NamespaceDone:
		key := strings.Join(m.Suffix, "\x00")
		if withdraw, known := listed[key]; known {
			delete(listed, key)
			withdraw()
		}
	case moqt.PublishSkipped:
	default:
		return unexpected(m)
	}
	return nil
}

// takeNamespace adds a namespace that the peer advertises with its own request, until it is
// withdrawn.
func (s *Session) takeNamespace(ctx context.Context, x exchange, m moqt.PublishNamespace) error {
	if s.v >= moqt.Draft16 && s.peerSetup.Solicit.OK {
		return peering.Violated("an advertisement that was not asked for") // the peer knows that we request them
	}
	if s.peer.Access.NoPublish {
		s.refuse(x, moqt.ForPublishNamespace, errUnauthorized)
		return nil
	}
	if err := s.learn(m.Namespace, m.Route, false); err != nil {
		s.refuse(x, moqt.ForPublishNamespace, err)
		return nil
	}
	defer s.publishNamespace(m.Namespace)()
	if err := x.send(s.namespaceOK(moqt.ForPublishNamespace, x)); err != nil {
		x.cancel()
		return nil
	}
	asked, leave := s.followRequest(ctx, x, func(said moqt.Message) error { return s.readvertised(x, &m, said) })
	defer leave()
	<-asked.Done()
	x.finish()
	return nil
}

// publishNamespace follows learn for a namespace in which the peer may have any track. withdraw undoes both.
func (s *Session) publishNamespace(ns moqt.TrackNamespace) (withdraw func()) {
	path, _ := ns.Path()
	end := s.announcePublication(path, route.Publication{})
	return func() {
		end()
		s.forget(ns)
	}
}

// assume is Assume for a session that runs.
func (s *Session) assume(path string) error {
	ns := moqt.SplitPath(path)
	err := s.learn(ns, moqt.Route{}, false)
	if err == nil {
		s.publishNamespace(ns) // it ends with the session
	}
	return err
}

// readvertised handles changes of an advertised namespace. They come as an update or as another
// advertisement. m keeps the current route, since an update leaves out what has not changed.
func (s *Session) readvertised(x exchange, m *moqt.PublishNamespace, said moqt.Message) error {
	switch said := said.(type) {
	case moqt.PublishNamespace:
		if err := s.authorize(s.peer.Conn.Context(), said); err != nil {
			return err
		}
		m.Route = said.Route
		return s.learn(m.Namespace, m.Route, true)
	case moqt.RequestUpdate:
		if err := s.renew(x, said); err != nil {
			return err
		}
		if said.Params.HopPath != nil {
			m.Route.HopPath = said.Params.HopPath
		}
		if said.Params.RouteCost.OK {
			m.Route.Cost = said.Params.RouteCost.V
		}
		if p := said.Params; p.HopPath != nil || p.RouteCost.OK || len(p.RouteMetrics) > 0 { // metrics describe one path and cost
			m.Route.Metrics = p.RouteMetrics
		}
		s.learn(m.Namespace, m.Route, true)
		_ = x.send(s.updated(said)) // followRequest notices the end of the request
		return nil
	}
	return unexpected(said)
}

// learnt are the namespaces that the peer advertises. Several requests can advertise the same one.
// It is removed when all of them have withdrawn it.
type learnt struct {
	mu    sync.Mutex // guards what follows, and is held while the origin is updated
	n     *moq.Neighbour
	names map[string]*learntName // by path relative to the root
	// assumed are paths to treat as advertised once the session runs, see Assume.
	assumed []string
	sources peering.Sources[*upstream]
}

type learntName struct {
	requests int
	source   *upstream
	release  func() // from [peering.Peer.Publishing]

	sharedID uint64 // first hop of its route; 0 unless the peer shares it
	tookOver bool   // see takeOver
}

// joinOrigin adds the session to the origin.
func (s *Session) joinOrigin() {
	cost := route.CostTwo
	if s.d.Cluster && !s.d.HopsOnly {
		cost = route.CostOne
	}
	s.pace = peering.AnnouncePace(s.peer.Limits.Announcements, &s.peer.Admitted.Ingress.AnnouncesLate)
	k := &s.learnt
	k.mu.Lock()
	k.n, k.names = s.peer.Join(cost, s.routesTracks), make(map[string]*learntName)
	k.mu.Unlock()
	for _, path := range k.assumed {
		_ = s.assume(path) // a path that the peer may not publish is left out
	}
}

// learn adds an advertisement. again: the same request has advertised the namespace before, and
// only the route is new.
func (s *Session) learn(ns moqt.TrackNamespace, r moqt.Route, again bool) error {
	path, err := ns.Path()
	namespace := s.namespaceOf(path)
	if err != nil || !s.peer.Access.Publish(namespace) {
		return errUnauthorized
	}
	if s.pace.Await(s.peer.Conn.Context()) != nil {
		return moq.ErrClosed
	}
	if abs := s.peer.Path(path); !wire.PathFits(abs) {
		return s.surplus(core.LimitPaths, fmt.Errorf("path of %d bytes", len(abs)))
	}
	k := &s.learnt
	k.mu.Lock()
	defer k.mu.Unlock()
	name := k.names[path]
	if name == nil {
		if len(k.names) >= s.peer.Limits.Announcements {
			return s.surplus(core.LimitAnnouncements, fmt.Errorf("more than %d announcements", len(k.names)))
		}
		allowed, release := s.peer.Publishing(namespace)
		if !allowed { // the token has changed in the meantime
			release()
			return errUnauthorized
		}
		name = &learntName{source: k.sources.Take(namespace, s.newSourceLocked), release: release}
		if s.shares() {
			name.sharedID = s.sharedID(path)
		}
		k.names[path] = name
		s.peer.Admitted.Ingress.AnnouncesStarted.Add(1)
	}
	if !again {
		name.requests++
	}
	announced := s.peer.Route(route.Route{Hops: slices.Clone(r.HopPath), Warm: r.Cost, Cold: r.Cost}, r.Metrics)
	if name.sharedID != 0 {
		announced = s.sharedRoute(name.sharedID)
	}
	if p, ok := route.ParsePublication(s.peer.Path(path)); ok && namespace != path {
		k.n.AnnouncePublication(time.Now(), p, name.source, announced)
	} else {
		k.n.Announce(time.Now(), s.peer.Path(path), name.source, announced)
	}
	return nil
}

// newSourceLocked needs learnt.mu.
func (s *Session) newSourceLocked(namespace string) *upstream {
	watchdog := ingress.NewWatchdog(s.learnt.n, s.peer.Path(namespace), s.peer.Limits.Request, s.peer.Silent)
	return &upstream{s: s, path: namespace, watchdog: watchdog}
}

// surplus refuses an advertisement that exceeds a limit. If it is part of a list that we requested,
// the peer cannot be told.
func (s *Session) surplus(over core.Limit, why error) error {
	s.peer.Surplus(over, why)
	return errTooMuch
}

// source returns the source for an advertised path.
func (k *learnt) source(path string) *upstream {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.names[path].source
}

// hold counts another request for a path, and returns false if it is not advertised.
func (k *learnt) hold(path string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	name := k.names[path]
	if name != nil {
		name.requests++
	}
	return name != nil
}

// forget removes the advertisement of one request.
func (s *Session) forget(ns moqt.TrackNamespace) {
	path, err := ns.Path()
	k := &s.learnt
	k.mu.Lock()
	defer k.mu.Unlock()
	name := k.names[path]
	if err != nil || name == nil {
		return
	}
	if name.requests--; name.requests > 0 {
		return
	}
	delete(k.names, path)
	k.sources.Release(name.source.path)
	name.release()
	s.peer.Admitted.Ingress.AnnouncesEnded.Add(1)
	k.n.Withdraw(time.Now(), s.peer.Path(path))
}

// leave removes everything when the session ends.
func (k *learnt) leave() {
	if k.n != nil {
		k.n.Leave(time.Now())
	}
}
