package ietf

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// serveNamespaces answers SUBSCRIBE_NAMESPACE until the peer ends the request.
func (s *Session) serveNamespaces(ctx context.Context, x exchange, m moqt.SubscribeNamespace) error {
	prefix, err := m.Prefix.Path()
	if err != nil {
		s.refuse(x, moqt.ForSubscribeNamespace, errUninterested)
		return nil
	}
	if !s.peer.Watches.Take() {
		s.peer.Counters().Limited.Over(core.LimitAnnounceRequests)
		s.refuse(x, moqt.ForSubscribeNamespace, errTooMuch)
		return nil
	}
	defer s.peer.Watches.Give()
	c := s.newTrackWatch(x, prefix, m.Params)
	w := s.peer.Updates(prefix, c.reader)
	defer w.Close()
	asked, leave := s.followRequest(ctx, x, c.changed)
	defer leave()
	names, tracks := s.wanted(m)
	if x.send(s.namespaceOK(moqt.ForSubscribeNamespace, x)) == nil {
		// All of them run until the peer ends the request.
		var updating sync.WaitGroup
		if tracks {
			updating.Go(func() { c.run(asked) })
		}
		switch {
		case names && s.listsNamespaces():
			s.list(asked, x, w)
		case names:
			s.offerAll(asked, w)
		default:
			<-asked.Done()
		}
		updating.Wait()
	}
	x.finish()
	return nil
}

// wanted reports whether to answer a request for namespaces with a list, and whether to offer their
// tracks. Up to 15 the request cannot say which. Peers that expect namespaces only on request want
// no tracks, nor do those that also speak moq-lite. The others are told the namespaces anyway.
func (s *Session) wanted(m moqt.SubscribeNamespace) (names, tracks bool) {
	switch {
	case !s.listsNamespaces():
		return !s.unsolicited(), s.unsolicited() && !s.quirks().contiguous
	case s.requestDialect().Version >= moqt.Draft18:
		return true, false // there is another request for tracks
	}
	return m.Wants != moqt.WantTracks, m.Wants != moqt.WantNamespaces
}

// watcher identifies the peer when it watches names. Hidden names are shown to relays of our
// cluster, to peers that ask for them, and to those that cannot ask.
func (s *Session) watcher(hidden bool) moq.Reader {
	r := s.reader()
	r.Hidden = r.Hidden || hidden || !s.peerSetup.Hidden
	r.Metrics = s.d.Cluster && s.peerSetup.Metrics
	return r
}

// maxBurst is how many messages are written at once.
const maxBurst = 100

// list sends namespaces on the stream of the request.
func (s *Session) list(ctx context.Context, x exchange, w *peering.Updates) error {
	var ms []moqt.Message
	for {
		for len(ms) < maxBurst {
			ev, ok := w.Next()
			if !ok {
				break
			}
			ms = s.appendNamespace(ms, ev)
		}
		if len(ms) > 0 {
			if err := x.send(ms...); err != nil {
				return err
			}
			ms = ms[:0]
			continue
		}
		if err := w.Await(ctx); err != nil {
			return err
		}
	}
}

// appendNamespace appends the messages for a change.
func (s *Session) appendNamespace(ms []moqt.Message, ev moq.Event) []moqt.Message {
	s.peer.Announced(ev.Change)
	suffix := moqt.SplitPath(ev.Suffix)
	if ev.Change == moq.Ended || ev.Change == moq.Replaced {
		ms = append(ms, moqt.NamespaceDone{Suffix: suffix})
	}
	if ev.Change == moq.Ended || ev.Change == moq.Updated && !s.d.Cluster {
		return ms
	}
	return append(ms, moqt.Namespace{Suffix: suffix, Route: s.route(ev)})
}

// route returns the route of a namespace through us.
func (s *Session) route(ev moq.Event) moqt.Route {
	if !s.d.Cluster {
		return moqt.Route{}
	}
	hops := append(slices.Clone(ev.Route.Hops), s.peer.Access.Origin.ID())
	return moqt.Route{HopPath: hops, Cost: ev.Route.Warm, Metrics: peering.EncodeMetrics(ev.Dated(time.Now()))}
}
