package moqlite

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// serveSubscribe answers SUBSCRIBE until the subscription ends.
func (s *Session) serveSubscribe(ctx context.Context, q *request) {
	m, err := lite.DecodeSubscribe(q.body, s.v)
	if err != nil {
		s.refuse(q, err)
		return
	}
	release, ok := s.admit(ctx, q, m.ID, m.Broadcast)
	if !ok {
		return
	}
	defer release()
	defer s.peer.Pending.Add()() // before the publisher sees the demand, writes and finishes
	out := &served{s: s, id: m.ID, broadcast: m.Broadcast, stream: q.Stream, objects: q.objects, tracks: q.tracks}
	v, err := s.subscribe(ctx, q, m, out)
	if err != nil {
		q.reject(err)
		return
	}
	defer s.viewing(m.Broadcast, func() {
		q.reject(moq.ErrUnroutable)
		v.Leave()
	})()
	answered := make(chan struct{})
	s.peer.Work.Go(func() {
		defer close(answered)
		s.readUpdates(q, v)
	})
	if q.relay != 0 {
		serving, stop := context.WithCancel(ctx)
		defer stop()
		s.peer.EndWithPublishers(serving, v, q.relay, &out.departure)
	}
	<-v.Done()
	// Peers close their half when the last group has arrived. Until then the session should stay
	// open (see Finish).
	timer := time.NewTimer(halfCloseTime)
	defer timer.Stop()
	select {
	case <-answered:
	case <-timer.C:
	case <-ctx.Done():
	}
	q.Stop(core.StreamCancelled) // ends readUpdates, unless the peer has sent FIN
}

// admit counts a subscription against the limits until release is called, or refuses it.
func (s *Session) admit(ctx context.Context, q *request, id uint64, broadcast string) (release func(), ok bool) {
	if !s.claim(id) {
		s.limit(q, core.LimitSubscriptions)
		return nil, false
	}
	if !s.peer.TakeSubscription() {
		s.unclaim(id)
		q.Reset(core.StreamOverloaded)
		q.Stop(core.StreamOverloaded)
		return nil, false
	}
	pulled := s.pulling(ctx, broadcast)
	return func() {
		pulled(0)
		s.peer.GiveSubscription()
		s.unclaim(id)
	}, true
}

// viewing counts a subscription that is served until release is called. It calls end if the peer loses the right to it.
func (s *Session) viewing(broadcast string, end func()) (release func()) {
	read := s.peer.Reading(broadcast, end)
	sent := &s.peer.Counters().Egress
	sent.SubscriptionsOpened.Add(1)
	viewed := s.peer.Viewed.Join(broadcast, &sent.Broadcasts, &sent.BroadcastsClosed)
	return func() {
		viewed()
		sent.SubscriptionsClosed.Add(1)
		read()
	}
}

// halfCloseTime is how long we wait for the peer to close its half after the end of a subscription.
const halfCloseTime = 5 * time.Second

// claim registers a subscribe id of the peer. It returns false if the id is in use or there are too
// many.
func (s *Session) claim(id uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.served[id]; ok || len(s.served) >= s.peer.Limits.Subscriptions {
		return false
	}
	s.served[id] = struct{}{}
	return true
}

func (s *Session) unclaim(id uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.served, id)
}

func (s *Session) subscribe(ctx context.Context, q *request, m lite.Subscribe, v *served) (*egress.Delivery, error) {
	found, announced, err := s.findRecent(ctx, m.Broadcast)
	if err != nil {
		return nil, err
	}
	if !found.b.MayComeFrom(q.publisher) {
		return nil, moq.ErrUnroutable
	}
	if announced && s.v.HasTrackInfo() {
		s.lookups.put(m.Broadcast, found, s.peer.Limits.Requests)
	}
	if s.v < lite.V05 {
		v.answers = lite.SubscribeOK{Preferences: lite.Preferences{Priority: m.Priority}}.Append(nil, s.v)
	}
	key := s.peer.Key(m.Broadcast, found.b, found.suffix, s.trackName(m.Track))
	options := s.options(m.Preferences)
	options.Relay = q.relay
	options.Objects = q.objects && !found.b.IsReplay()
	v.promise.settled = found.b.IsReplay() // it leaves nothing out, and several goroutines send its groups
	return s.peer.Sender.Deliver(found.b, key, options, v, false)
}

// options decodes preferences.
func (s *Session) options(p lite.Preferences) moq.SubscribeOptions {
	o := moq.SubscribeOptions{
		Priority: p.Priority,
		MaxAge:   p.MaxAge,
		End:      moq.Limit{Set: p.GroupEnd.OK, V: p.GroupEnd.V},
		EndFrame: moq.Limit{Set: p.FrameEnd.OK, V: p.FrameEnd.V},
	}
	switch {
	case p.GroupStart.OK:
		o.Start = moq.Start{Kind: moq.StartAt, Group: p.GroupStart.V, Frame: p.FrameStart}
	case s.v >= lite.V06:
		o.Start.Kind = moq.StartFresh
	default:
		o.Start.NoEarlier = true
	}
	if s.v < lite.V03 {
		o.MaxAge = moq.Unlimited
	}
	return o
}

// readUpdates applies SUBSCRIBE_UPDATE until the peer ends the subscription.
func (s *Session) readUpdates(q *request, v *egress.Delivery) {
	defer v.Leave()
	var buf []byte
	for s.v.HasSubscribeUpdate() {
		if q.objects && !readGroupRequests(q, v.Track()) {
			return
		}
		body, err := lite.ReadBody(q.r, s.v, buf)
		if err != nil {
			return
		}
		buf = body
		s.peer.Counters().Control.Received[core.ClassSubscribe].Add(uint64(len(body) + 1))
		m, err := lite.DecodeSubscribeUpdate(body, s.v)
		if err != nil {
			s.peer.Counters().StreamsRefused.Add(1)
			q.Reset(core.StreamMalformed)
			return
		}
		options := s.options(m.Preferences)
		options.Relay = q.relay
		v.Update(options)
	}
	if s.awaitClose(q) == errTrailing {
		q.Reset(core.StreamCancelled)
	}
}
