package ietf

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// offered is a track that the peer offers with PUBLISH. It replaces a subscription when the track
// is opened.
type offered struct {
	x     exchange
	m     moqt.Publish
	taken chan struct{} // closed when we accept it
	over  chan struct{} // closed when it has ended
}

// takeWait is how long an offered track waits to be opened. That happens immediately, or not at all
// if another route serves the namespace.
const (
	takeWait  = time.Second
	takeAgain = takeWait / 4
)

// takePublish adds a track that the peer publishes without a request. The track is held from then
// on, so that its data is available to later readers.
func (s *Session) takePublish(ctx context.Context, x exchange, m moqt.Publish) error {
	if s.peer.Access.NoPublish {
		s.refuse(x, moqt.ForPublish, errUnauthorized)
		return nil
	}
	if _, found := properties.Mandatory(m.Properties, s.v); found {
		s.refuse(x, moqt.ForPublish, errMandatory)
		return nil
	}
	if err := s.learnImplied(m.Track.Namespace); err != nil {
		s.refuse(x, moqt.ForPublish, err)
		return nil
	}
	defer s.forget(m.Track.Namespace)
	path, _ := m.Track.Namespace.Path()
	key, u := moq.TrackKey{Name: m.Track.Name}, s.learnt.source(path)
	o := &offered{x: x, m: m, taken: make(chan struct{}), over: make(chan struct{})}
	u.offered.Store(key, o)
	defer u.offered.CompareAndDelete(key, o)
	defer s.publishing.join(trackName{path, key.Name})()
	defer s.announcePublication(path, route.Publication{OneTrack: true, Track: key.Name})()
	drop, err := s.holdUntilTaken(ctx, path, o)
	if err != nil {
		s.refuse(x, moqt.ForPublish, err)
		return nil
	}
	defer drop()
	select {
	case <-o.over:
	case <-ctx.Done():
	}
	return nil
}

// holdUntilTaken opens an offered track until that has made us accept it. Once is not enough if the peer is refusing a
// subscription to the track at the same time.
func (s *Session) holdUntilTaken(ctx context.Context, path string, o *offered) (drop func(), err error) {
	earlier := func() {}
	defer func() { earlier() }()
	for range takeWait / takeAgain {
		if drop, err = s.holdOffered(path, o.m.Track.Name); err != nil {
			return nil, err
		}
		earlier()
		earlier = func() {}
		select {
		case <-o.taken:
			return drop, nil
		case <-ctx.Done():
			return drop, nil
		case <-time.After(takeAgain):
			earlier = drop
		}
	}
	return nil, errUninterested
}

// learnImplied adds the namespace of a track that the peer offers. If that is advertised, it keeps its route, since
// another hop list would mean another publisher.
func (s *Session) learnImplied(ns moqt.TrackNamespace) error {
	path, err := ns.Path()
	if err == nil && s.peer.Access.Publish(path) && s.learnt.hold(path) {
		return nil
	}
	return s.learn(ns, moqt.Route{HopPath: s.ownPath()}, false)
}

// ownPath returns the hop list for what the peer itself publishes, if it uses hop lists.
func (s *Session) ownPath() []uint64 {
	if !s.d.Cluster {
		return nil
	}
	return []uint64{s.peerSetup.Hop().V}
}

// holdOffered opens a track at the peer, if the peer is a source of its broadcast.
func (s *Session) holdOffered(path, name string) (drop func(), err error) {
	b, suffix, err := s.peer.Access.Origin.Find(s.peer.Path(path), moq.Reader{})
	if err != nil || suffix != "" {
		return nil, errUninterested
	}
	_, drop, err = b.HoldFrom(moq.TrackKey{Name: name}, s.publishersAt()) // those elsewhere are left to viewers
	return drop, err
}

// accept accepts the offer and returns it as the answer to a subscription. updated: an update was
// sent that the peer will answer.
func (o *offered) accept(s *Session) (answer moqt.SubscribeOK, updated bool, err error) {
	v := s.v
	close(o.taken)
	ok := moqt.RequestOK{For: moqt.ForPublish, RequestID: o.x.id()}
	if v <= moqt.Draft19 {
		ok.Params = moqt.Params{Forward: moqt.Some(true), Priority: moqt.Some[uint8](moqt.DefaultPriority)}
	}
	if v <= moqt.Draft18 {
		ok.Params.GroupOrder = moqt.Descending
	}
	ok.Params.Expires = s.expires(moqt.Draft15)
	if err = o.x.send(ok); err == nil && v >= moqt.Draft20 && !forwards(o.m.Params) {
		updated, err = true, o.x.update(moqt.Params{Forward: moqt.Some(true)})
	}
	return moqt.SubscribeOK{Alias: o.m.Alias, Params: o.m.Params, Properties: o.m.Properties}, updated, err
}

// publish offers a track to the peer, and serves it if the peer accepts.
func (u *subscription) publish(ctx context.Context) error {
	s := u.s
	b, suffix, err := s.find(ctx, u.m.Track.Namespace)
	if err != nil {
		return err
	}
	key := s.keyOf(u.m.Track, b, suffix)
	t, err := b.Hold(key)
	if err != nil {
		return err
	}
	defer t.Drop()
	info, err := s.infoOf(ctx, t)
	if err != nil {
		return err
	}
	defer s.pulling(ctx, u.m.Track.Namespace)(0)
	defer s.peer.Pending.Add()()
	u.at = s.shown(s.placeOf(t))
	x, answer, err := s.request(ctx, func(id uint64) moqt.Message { return u.offer(id, t, info) })
	if err != nil {
		return err
	}
	ok, accepted := answer.(moqt.RequestOK)
	if !accepted {
		return unexpected(answer)
	}
	if s.v <= moqt.Draft19 { // in later drafts they are part of the offer
		u.m.Params = ok.Params
	}
	u.x, u.out = x, s.served(x.id())
	u.out.priority = 255 - info.Priority
	peer := watchEnd(x)
	asked, leave := u.listen(ctx, peer)
	defer leave()
	if err := u.deliver(b, key); err != nil {
		u.out.err = err
		_ = x.send(failedDone(x.id(), err)) // the peer may have left
		x.finish()
		return err
	}
	if next := u.m.Params.NewGroup; next.OK {
		t.RequestGroup(next.V)
	}
	s.serving.add(x.id(), u)
	u.startForwarding()
	path, _ := u.m.Track.Namespace.Path()
	u.run(asked, path)
	s.awaitArrival(peer)
	return nil
}

// offer returns the PUBLISH for a track. From 20 on it repeats the parameters that the peer
// requested.
func (u *subscription) offer(id uint64, t *moq.Track, info moq.TrackInfo) moqt.Publish {
	m := moqt.Publish{RequestID: id, Track: u.m.Track, Alias: id, Properties: u.s.describe(t, info, u.m.Params)}
	if p := u.m.Params; u.s.v >= moqt.Draft20 {
		m.Params = moqt.Params{
			DeliveryTimeout: p.DeliveryTimeout, SubgroupDeliveryTimeout: p.SubgroupDeliveryTimeout,
			Priority: p.Priority, Filter: p.Filter, GroupOrder: p.GroupOrder,
		}
	}
	u.s.describeInParams(t, &m.Params)
	m.Params.Forward, m.Params.Largest = u.m.Params.Forward, u.at
	m.Params.Expires = u.s.expires(moqt.Draft15)
	return m
}
