package ietf

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// pull is one of our subscriptions, which feeds a track.
type pull struct {
	s        *Session
	u        *upstream // of the track
	w        *moq.TrackWriter
	watchdog *ingress.Watchdog // of the broadcast; nil: none
	x        exchange
	track    moqt.Track
	alias    uint64
	offered  bool // it began with PUBLISH

	// From the answer:
	stamps   timestamps
	priority uint8 // of objects that state none
	dynamic  bool  // the publisher takes requests for a new group
	largest  place

	urgency  uint8         // last priority sent
	updating bool          // an update was not answered yet; belongs to follow
	answered chan struct{} // has a token when it was

	in        *ingress.Intake[*incoming] // what arrives
	subgroups ingress.Subgroups

	mu     sync.Mutex // guards what follows
	newest *incoming  // see expireOlder
}

// follow feeds the track until nobody has wanted it for a while, or the peer ends it.
func (p *pull) follow(ctx context.Context) (over bool, err error) {
	ended := make(chan error, 1)
	reading, stopReading := context.WithCancel(ctx)
	defer stopReading()
	var done moqt.PublishDone
	p.s.peer.Work.Go(func() { ended <- p.awaitDone(reading, &done) })
	idle := time.NewTimer(idlePull)
	defer idle.Stop()
	begun, young := p.in.Begun(), time.After(ingress.FirstGroupWait)
	for {
		want, changed := p.w.Demand()
		requestDue := p.update(want)
		if p.w.TookOver() {
			p.s.takeOver(p.u.path)
		}
		var unwanted <-chan time.Time
		switch {
		case want.Over, young == nil && p.in.MissesNewest(want):
			p.x.cancel()
			return false, nil
		case want.Holders == 0:
			unwanted = idle.C
		default:
			idle.Reset(idlePull)
			fetch := func(g *moq.GroupWriter) error { return p.u.fetch(reading, p.w.Key(), g, moq.Limit{}, want.Priority) }
			p.in.FetchEarlier(reading, p.w, want.Named, p.s.peer.Work.Go, fetch, p.s.breakOff)
		}
		select {
		case <-changed:
		case <-requestDue:
		case <-begun:
			begun = nil
		case <-young:
			young = nil
		case <-p.answered:
			p.updating = false
		case <-unwanted:
			p.w.ForgetLargest()
			p.x.cancel()
			return false, nil
		case err := <-ended:
			if err != nil {
				p.x.cancel() // our half is still open
				return true, err
			}
			if done.Status == moqt.DoneUpdateFailed {
				p.x.done()
				return false, nil // subscribe again with the current options
			}
			err = p.settle(ctx, done)
			p.x.done() // tells the peer that everything has arrived
			if err == nil {
				p.w.SetEndReason(done.Reason)
				ingress.Finish(p.w)
			}
			return true, err
		}
	}
}

// update sends a changed priority and a request for a new group. The channel, which can be nil, fires when such a request
// is due. On 14 the priority cannot be updated alone.
func (p *pull) update(want moq.Demand) (requestDue <-chan time.Time) {
	if p.updating || p.s.v == moqt.Draft14 || p.s.quirks().settled {
		return nil
	}
	var params moqt.Params
	if now := urgencyOf(want); now != p.urgency && want.Subscribers > 0 {
		p.urgency, params.Priority = now, moqt.Some(now)
	}
	next, requestDue := ingress.GroupRequest(p.w)
	if next.Set && p.dynamic {
		params.NewGroup = moqt.Some(min(next.V, wire.MaxVarint))
	}
	if params.Priority.OK || params.NewGroup.OK {
		p.updating = p.s.peer.Work.Begin(func(context.Context) { _ = p.x.update(params) }) // awaitDone notices a failure
	}
	return requestDue
}

// awaitDone reads messages until the peer ends the subscription.
func (p *pull) awaitDone(ctx context.Context, done *moqt.PublishDone) error {
	for {
		m, err := p.x.receive(ctx)
		if err != nil {
			return fmt.Errorf("subscription ended without an end: %w", err)
		}
		switch m := m.(type) {
		case moqt.PublishDone:
			*done = m
			return nil
		case moqt.RequestOK, moqt.RequestError: // answer to an update
			select {
			case p.answered <- struct{}{}:
			default:
			}
		case moqt.RequestUpdate: // of its PUBLISH, such as a new token
			if !p.offered {
				return unexpected(m)
			}
			if p.s.renew(p.x, m) == nil { // after a refusal it is for the publisher to end the subscription
				_ = p.x.send(p.s.updated(m)) // the next receive notices a failure
			}
		case moqt.PublishStateNotify: // we know that already
		case moqt.Goaway:
			return moq.ErrGoingAway
		default:
			return unexpected(m)
		}
	}
}

// settle waits for the rest of a track that the peer has ended.
func (p *pull) settle(ctx context.Context, done moqt.PublishDone) error {
	switch done.Status {
	case moqt.DoneTrackEnded, moqt.DoneSubscriptionEnded:
		return p.awaitStreams(ctx, done)
	case moqt.DoneGoingAway:
		if p.s.shares() { // another session may continue after its last objects, so those must reach the viewers
			_ = p.awaitStreams(ctx, done) // the track ends either way
			time.Sleep(ingress.Grace / 2)
		}
		return p.s.keepMessage(done, moq.ErrClosed)
	case moqt.DoneMalformedTrack:
		return p.s.keepMessage(done, moq.ErrMalformed)
	}
	if p.s.restarted(done.Reason) {
		return moq.ErrRestarted
	}
	ended := fmt.Errorf("subscription ended: %s (%s): %w", done.Status, done.Reason, moq.ErrCancelled)
	return p.s.keepMessage(done, ended)
}

// datagramWait is for datagrams that came with PUBLISH_DONE. Nobody counts them, and another goroutine reads them.
const datagramWait = 20 * time.Millisecond

// awaitStreams waits for the streams that the peer has counted.
func (p *pull) awaitStreams(ctx context.Context, done moqt.PublishDone) error {
	rest := func(count, _ uint64) (missing bool, quiet time.Duration) {
		if !done.Streams.OK || done.Streams.V == 0 { // some peers do not count them
			return false, ingress.Grace
		}
		if p.w.Track().Extended() {
			quiet = datagramWait
		}
		return count < done.Streams.V, quiet
	}
	return p.in.Settle(ctx, moq.DefaultTrackInfo.MaxAge, rest)
}
