package ietf

import (
	"cmp"
	"context"
	"errors"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// follow serves an accepted subscription until it ends, and reports the reason.
func (u *subscription) follow(asked context.Context) {
	for running := true; running; {
		select {
		case m := <-u.updates:
			running = u.update(asked, m)
		case <-u.v.Done():
			running = false
		case <-asked.Done():
			running = false
		}
	}
	u.v.Leave()
	<-u.v.Done()
	u.filling.Wait()
	if cause := context.Cause(asked); errors.Is(cause, errUnauthorized) {
		u.out.err = cause
	}
	if u.x.send(u.done(asked.Err() != nil)) != nil {
		u.x.cancel()
		return
	}
	u.x.finish()
}

// done returns the final message of the subscription.
func (u *subscription) done(left bool) moqt.PublishDone {
	m := moqt.PublishDone{RequestID: u.x.id(), Status: moqt.DoneTrackEnded}
	m.Reason = cmp.Or(u.out.standing.Reason, "track ended")
	switch {
	case u.out.err != nil:
		m = failedDone(u.x.id(), u.out.err)
	case u.out.ranged():
		m.Reason = "range ended"
		if u.s.v <= moqt.Draft19 {
			m.Status = moqt.DoneSubscriptionEnded
		}
	case !left && !u.paused() && !u.s.quirks().wholeGroups:
		if _, own := u.s.published(u.v.Track()); !own && !u.out.ended.Load() { // otherwise that is up to the publisher
			u.out.sendEnd(u.s.peer.Conn)
		}
	}
	m.Streams = moqt.Some(u.out.standing.Streams + u.filled.Load())
	return m
}

// update applies a REQUEST_UPDATE. It returns false if that is not possible, and the subscription
// ends.
func (u *subscription) update(asked context.Context, m moqt.RequestUpdate) bool {
	p := &u.m.Params
	if hasRangeFilters(m.Params) {
		u.refuseUpdate(m, errUnsupported)
		return false
	}
	if m.Params.Fill != nil && u.fills.Load() >= maxFills {
		u.refuseUpdate(m, errTooMuch)
		return false
	}
	if err := u.s.renew(u.x, m); err != nil {
		u.out.err = err
		return false
	}
	merge(&p.Priority, m.Params.Priority)
	merge(&p.DeliveryTimeout, m.Params.DeliveryTimeout)
	merge(&p.SubgroupDeliveryTimeout, m.Params.SubgroupDeliveryTimeout)
	merge(&p.Filter, m.Params.Filter)
	u.applyTimeouts()
	u.v.Update(u.options())
	if next := m.Params.NewGroup; next.OK {
		u.v.Track().RequestGroup(next.V)
	}
	at := u.setForward(m.Params.Forward)
	ok := u.s.updated(m)
	if u.s.v >= moqt.Draft18 && u.s.takesObjects(u.v.Track()) {
		ok.Params.Largest = at
	}
	_ = u.x.send(ok) // follow notices the end of the request
	u.fill(asked, m.RequestID, m.Params.Fill, at)
	return true
}

// refuseUpdate answers an update that is not possible, which ends the subscription.
func (u *subscription) refuseUpdate(m moqt.RequestUpdate, err error) {
	code, reason := requestCode(err)
	_ = u.x.send(moqt.RequestError{RequestID: m.RequestID, Code: code, Reason: reason}) // follow notices a failure
	u.out.err = errUpdate
}

// merge applies a value of an update, if present.
func merge[T any](old *moqt.Optional[T], said moqt.Optional[T]) {
	if said.OK {
		*old = said
	}
}

// errUpdate: a subscription ends because an update is not possible.
var errUpdate = errors.New("update failed")

// doneStatus returns the final status for err.
func doneStatus(err error) moqt.DoneStatus {
	switch {
	case errors.Is(err, errUpdate):
		return moqt.DoneUpdateFailed
	case errors.Is(err, errUnauthorized):
		return moqt.DoneUnauthorized
	case errors.Is(err, moq.ErrGoingAway):
		return moqt.DoneGoingAway
	case errors.Is(err, moq.ErrMalformed):
		return moqt.DoneMalformedTrack
	}
	return moqt.DoneInternalError
}
