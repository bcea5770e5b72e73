package ietf

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/fetchrange"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// subscription is a subscription of the peer.
type subscription struct {
	s       *Session
	x       exchange
	m       moqt.Subscribe
	at      place // largest object when it was accepted
	out     served
	v       *egress.Delivery
	updates chan moqt.RequestUpdate // updates to answer
	filling sync.WaitGroup          // sends past objects
	revoke  context.CancelCauseFunc // ends the context of listen
	filled  atomic.Uint64           // streams opened for that
	fills   atomic.Int32            // number of fills that are running

	forwarding forwarding
}

// serveSubscribe answers SUBSCRIBE until the subscription ends.
func (s *Session) serveSubscribe(ctx context.Context, x exchange, m moqt.Subscribe) error {
	give, ok := s.room()
	if !ok {
		s.refuse(x, moqt.ForSubscribe, errTooMuch)
		return nil
	}
	defer give()
	path, _ := m.Track.Namespace.Path()
	defer s.reading.join(trackName{path, m.Track.Name})()
	defer s.pulling(ctx, m.Track.Namespace)(0)
	defer s.peer.Pending.Add()() // before the publisher sees the demand, writes and finishes
	u := &subscription{s: s, x: x, m: m, updates: make(chan moqt.RequestUpdate)}
	peer := watchEnd(x)
	asked, leave := u.listen(ctx, peer)
	defer leave()
	if err := u.beginWithin(asked); err != nil {
		if u.v != nil {
			u.v.Leave()
		}
		if asked.Err() != nil {
			x.cancel()
			return nil
		}
		s.decline(x, moqt.ForSubscribe, s.explainWithheld(m.Track, err))
		return nil
	}
	u.run(asked, path)
	s.awaitArrival(peer)
	return nil
}

// room reserves a place for a subscription. It returns false, and counts it, if the peer has too
// many.
func (s *Session) room() (give func(), ok bool) {
	if !s.subscriptions.Take() {
		s.peer.Counters().Limited.Over(core.LimitSubscriptions)
		return nil, false
	}
	if !s.peer.TakeSubscription() {
		s.subscriptions.Give()
		return nil, false
	}
	return func() {
		s.peer.GiveSubscription()
		s.subscriptions.Give()
	}, true
}

// run serves an accepted subscription until it ends.
func (u *subscription) run(asked context.Context, path string) {
	defer u.s.serving.remove(u.x.id())
	defer u.s.peer.Reading(path, func() { u.revoke(errUnauthorized) })()
	egress := &u.s.peer.Counters().Egress
	egress.SubscriptionsOpened.Add(1)
	defer egress.SubscriptionsClosed.Add(1)
	defer u.s.peer.Viewed.Join(path, &egress.Broadcasts, &egress.BroadcastsClosed)()
	u.follow(asked)
}

// listen is followRequest for a subscription. Its context also ends when a new token does not cover the track.
func (u *subscription) listen(ctx context.Context, x exchange) (asked context.Context, leave func()) {
	asked, leave = u.s.followRequest(ctx, x, u.handle)
	asked, u.revoke = context.WithCancelCause(asked)
	return asked, leave
}

// handle passes on updates.
func (u *subscription) handle(m moqt.Message) error {
	update, ok := m.(moqt.RequestUpdate)
	if !ok {
		return unexpected(m)
	}
	select {
	case u.updates <- update:
	case <-u.x.ended().Done():
	}
	return nil
}

// begin finds the track and accepts the subscription.
func (u *subscription) begin(ctx context.Context) error {
	if hasRangeFilters(u.m.Params) {
		return errUnsupported
	}
	b, suffix, err := u.s.findWithin(ctx, u.m.Track.Namespace, u.m.Params.RendezvousTimeout.V)
	if err != nil {
		return err
	}
	if !b.MayComeFrom(u.m.Params.Publisher) {
		return moq.ErrUnroutable
	}
	key := u.s.keyOf(u.m.Track, b, suffix)
	u.out = u.s.served(u.x.id())
	next, relay := u.m.Params.NewGroup, u.s.relayOf(u.m.Params)
	if next.OK && relay == 0 { // this opens the track at all publishers
		t, err := b.HoldForNewGroup(key, next.V)
		if err != nil {
			return err
		}
		defer t.Drop()
	}
	t, drop, err := u.open(ctx, b, key)
	if err != nil {
		return err
	}
	defer drop()
	if next.OK && relay != 0 {
		t.RequestGroup(next.V)
	}
	info, err := u.s.infoFrom(ctx, t, relay)
	if err != nil {
		return err
	}
	u.out.priority = 255 - info.Priority
	if u.v != nil { // what has arrived since then is sent
		beginning, cancel := context.WithTimeout(ctx, ingress.Grace)
		u.at = u.s.shown(placeAt(u.v.Joined(beginning)))
		cancel()
		u.applyTimeouts() // the publisher's are known now
	} else {
		u.at = u.s.shown(u.s.placeOf(t))
		if err := u.deliver(b, key); err != nil {
			return err
		}
	}
	u.s.serving.add(u.x.id(), u)
	if err := u.x.send(u.accepted(info)); err != nil {
		u.s.serving.remove(u.x.id())
		return err
	}
	u.fill(ctx, u.x.id(), u.m.Params.Fill, u.at)
	u.startForwarding()
	return nil
}

// served returns the encoder for a track. Its alias is the request id.
func (s *Session) served(alias uint64) served {
	q := s.quirks()
	return served{v: s.v, alias: alias, noStatus: q.wholeGroups, bare: q.unfinished}
}

// infoOf waits for the track's info, as long as for any answer.
func (s *Session) infoOf(ctx context.Context, t *moq.Track) (moq.TrackInfo, error) {
	return s.infoFrom(ctx, t, 0)
}

// open opens the track, immediately with a reader if the start is already known, because that
// determines our own subscription to the publisher.
func (u *subscription) open(ctx context.Context, b *moq.Broadcast, key moq.TrackKey) (t *moq.Track, drop func(), err error) {
	if !relative(u.m.Params.Filter.V) {
		if err := u.deliver(b, key); err != nil {
			return nil, nil, err
		}
		return u.v.Track(), func() {}, nil
	}
	if !b.IsReplay() {
		return b.HoldFrom(key, u.s.relayOf(u.m.Params))
	}
	return u.s.hold(ctx, b, key, u.m.Params.Filter.V.Kind == moqt.FilterRelative)
}

// deliver starts to read the track, but sends nothing yet.
func (u *subscription) deliver(b *moq.Broadcast, key moq.TrackKey) (err error) {
	options := u.options()
	options.Objects = u.s.takesObjects(b)
	u.v, err = u.s.peer.Sender.Deliver(b, key, options, &u.out, true)
	if err == nil {
		u.applyTimeouts()
	}
	return err
}

// accepted returns the answer to a subscription.
func (u *subscription) accepted(info moq.TrackInfo) moqt.SubscribeOK {
	ok := moqt.SubscribeOK{RequestID: u.x.id(), Alias: u.out.alias, Properties: u.s.describe(u.v.Track(), info, u.m.Params)}
	ok.Params.Largest, ok.Params.Expires = u.at, u.s.expires(moqt.Draft14)
	if !u.s.describeInParams(u.v.Track(), &ok.Params) {
		u.v.Flattens()
	}
	return ok
}

// forwards reports whether the peer wants objects now.
func forwards(p moqt.Params) bool { return !p.Forward.OK || p.Forward.V }

// hasRangeFilters reports whether a subscription or its fill has range filters, which are not supported.
func hasRangeFilters(p moqt.Params) bool {
	return len(p.Ranges) > 0 || p.Fill != nil && len(p.Fill.Ranges) > 0
}

// maxFills is how many fills a subscription can have at a time. They need no stream of the peer, so nothing else limits
// them.
const maxFills = 4

// fill sends the objects that f, which can be nil, asks for, up to the largest one. id is that of the message with f.
// A paused subscription gets no fill, not even when it is resumed.
func (u *subscription) fill(ctx context.Context, id uint64, f *moqt.Fill, largest place) {
	if f == nil || !largest.OK || u.paused() {
		return
	}
	part, ok := before(orFilter(f.Filter, u.m.Params.Filter), largest)
	if !ok {
		return
	}
	order := cmp.Or(f.GroupOrder, u.m.Params.GroupOrder)
	params := moqt.Params{GroupOrder: order, FillTimeout: f.Timeout, Priority: u.m.Params.Priority}
	merge(&params.Priority, f.Priority)
	p := u.s.newFetchReply(ctx, id, params)
	p.ready = func(fetchrange.Answer) error {
		u.filled.Add(1)
		return nil
	}
	u.fills.Add(1)
	u.filling.Go(func() {
		defer u.fills.Add(-1)
		err := p.sendSpan(ctx, u.v.Track(), part)
		if err != nil && p.stream == nil && !errors.Is(err, fetchrange.ErrInvalid) && ctx.Err() == nil {
			p.fetch.Refuse(ctx) // only a stream that is reset after its header can report the failure
		}
		p.end(err)
	})
}

func orFilter(f, other moqt.Optional[moqt.Filter]) moqt.Filter {
	if f.OK {
		return f.V
	}
	return other.V
}

// options decodes the parameters of the subscription.
func (u *subscription) options() moq.SubscribeOptions {
	p := u.m.Params
	o := moq.SubscribeOptions{Priority: 127, MaxAge: trackAge, Start: startOf(p.Filter.V, u.at, u.s.requestDialect().Version)}
	o.End, o.EndFrame = endOf(p.Filter.V)
	o.Relay = u.s.relayOf(p)
	if p.Priority.OK {
		o.Priority = 255 - p.Priority.V
	}
	return o
}

// trackAge is a maximum age above that of any track.
const trackAge = moq.Unlimited - 1
