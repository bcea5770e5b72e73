package ietf

import (
	"context"
	"sync"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// unsolicited reports whether to advertise without a request, because the peer does not say that it
// will send one.
func (s *Session) unsolicited() bool { return !s.peerSetup.Solicit.V }

// advertise advertises everything to peers that may not request it.
func (s *Session) advertise(ctx context.Context) error {
	if !s.unsolicited() {
		return nil
	}
	w := s.peer.Updates("", s.watcher(false))
	defer w.Close()
	s.offerAll(ctx, w)
	return nil
}

// offerAll advertises each namespace with its own request.
func (s *Session) offerAll(ctx context.Context, w *peering.Updates) error {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	offers := make(map[string]*offer)
	for {
		ev, ok := w.Next()
		if !ok {
			if err := w.Await(ctx); err != nil {
				return err
			}
			continue
		}
		s.peer.Announced(ev.Change)
		old := offers[ev.Path]
		if old != nil && ev.Change == moq.Updated {
			old.change(s.route(ev))
			continue
		}
		if old != nil {
			old.withdraw()
			delete(offers, ev.Path)
		}
		if ev.Change == moq.Ended {
			continue
		}
		o := &offer{s: s, ns: moqt.SplitPath(s.relative(ev.Path)), routes: make(chan moqt.Route, 1), before: old}
		o.ctx, o.withdraw = context.WithCancel(ctx)
		o.done = make(chan struct{})
		o.routes <- s.route(ev)
		offers[ev.Path] = o
		running.Go(o.run)
	}
}

// offer is a PUBLISH_NAMESPACE of ours.
type offer struct {
	s        *Session
	ns       moqt.TrackNamespace
	routes   chan moqt.Route // the newest one, if it was not sent yet
	ctx      context.Context // ends when the namespace is withdrawn
	withdraw func()
	done     chan struct{} // closed when the peer knows about that
	before   *offer        // earlier offer of the same namespace, which must be withdrawn first
}

// change replaces the route.
func (o *offer) change(r moqt.Route) {
	select {
	case <-o.routes:
	default:
	}
	o.routes <- r
}

func (o *offer) run() {
	defer close(o.done)
	if o.before != nil {
		<-o.before.done
		o.before = nil
	}
	r := <-o.routes
	x, _, err := o.s.request(o.ctx, func(id uint64) moqt.Message {
		return moqt.PublishNamespace{RequestID: id, Namespace: o.ns, Route: r}
	})
	if err != nil {
		if peering.IsViolation(err) {
			o.s.peer.Fail(err)
		}
		o.s.peer.Log.Debug("peer declines a namespace", "err", err)
		return
	}
	answers := make(chan struct{}, 1)
	over := make(chan struct{})
	o.s.peer.Work.Go(func() {
		defer close(over)
		o.listen(x, answers)
	})
	o.follow(x, answers, over)
}

// follow sends changes of the route, one at a time, until the namespace is withdrawn or the peer
// ends the request.
func (o *offer) follow(x exchange, answers, over <-chan struct{}) {
	routes := o.routes
	for {
		select {
		case r := <-routes:
			if o.update(x, r) {
				routes = nil // until the peer has answered
			}
		case <-answers:
			routes = o.routes
		case <-over:
			x.done()
			return
		case <-o.ctx.Done():
			x.cancel()
			return
		}
	}
}

// update sends another route, in the form that the peer's version of the extension has. It returns
// false if there is no answer to wait for.
func (o *offer) update(x exchange, r moqt.Route) (asked bool) {
	switch {
	case !o.s.d.Cluster, o.s.d.HopsOnly:
		return false
	case !o.s.peerSetup.HopID.OK:
		x.send(moqt.PublishNamespace{RequestID: x.id(), Namespace: o.ns, Route: r})
		return false
	}
	return x.update(moqt.Params{HopPath: r.HopPath, RouteCost: moqt.Some(r.Cost), RouteMetrics: r.Metrics}) == nil
}

// listen reads messages until the peer ends the request.
func (o *offer) listen(x exchange, answers chan<- struct{}) {
	for {
		m, err := x.receive(o.s.peer.Conn.Context())
		if err != nil {
			if peering.IsViolation(err) {
				o.s.peer.Fail(err)
			}
			return
		}
		switch m.(type) {
		case moqt.RequestOK:
			select {
			case answers <- struct{}{}:
			default:
			}
		case moqt.RequestError:
			return
		default:
			o.s.peer.Fail(unexpected(m))
			return
		}
	}
}

// relative returns the peer's path for an absolute one.
func (s *Session) relative(path string) string {
	rel, _ := wire.TrimPathPrefix(path, s.peer.Access.Root)
	return rel
}
