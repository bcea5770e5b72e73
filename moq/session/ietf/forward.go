package ietf

import (
	"context"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// forwarding is what updates have made of a subscription's Forward State. Joining fetches read it on their own
// goroutines.
type forwarding struct {
	mu      sync.Mutex // guards what follows
	state   moqt.Optional[bool]
	joining *place // the largest object when it was last resumed
	changed gate.Gate
}

// forwardsLocked reports whether the peer wants objects now.
func (u *subscription) forwardsLocked() bool {
	if state := u.forwarding.state; state.OK {
		return state.V
	}
	return !u.m.Params.Forward.OK || u.m.Params.Forward.V
}

func (u *subscription) paused() bool {
	u.forwarding.mu.Lock()
	defer u.forwarding.mu.Unlock()
	return !u.forwardsLocked()
}

// startForwarding lets objects follow the answer, unless the peer wants none yet.
func (u *subscription) startForwarding() {
	if forwards(u.m.Params) {
		u.v.Resume()
	} else {
		u.v.Pause()
	}
}

// setForward applies the FORWARD of an update, which can be absent. It returns the largest object. If the subscription
// is resumed, exactly the objects that arrive after that are sent.
func (u *subscription) setForward(forward moqt.Optional[bool]) place {
	f, t := &u.forwarding, u.v.Track()
	f.mu.Lock()
	changes := forward.OK && forward.V != u.forwardsLocked()
	f.mu.Unlock()
	at := u.s.placeOf(t)
	switch {
	case !changes:
		return u.s.shown(at)
	case !forward.V:
		u.v.Pause()
	case t.IsReplay():
		u.v.Resume()
	default:
		at = placeAt(u.v.ResumeLive())
	}
	at = u.s.shown(at)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.state = forward
	if forward.V && !t.IsReplay() {
		f.joining = &at
	}
	f.changed.Open()
	return at
}

// resumeWait is how long a joining fetch waits for an update that resumes its subscription, which it may have
// overtaken.
const resumeWait = 250 * time.Millisecond

// joiningLocation returns where a joining fetch ends. From draft 17 on it is absent while the subscription is paused.
func (u *subscription) joiningLocation(ctx context.Context) (at place) {
	ctx, cancel := context.WithTimeout(ctx, resumeWait)
	defer cancel()
	f := &u.forwarding
	err := f.changed.Wait(ctx, &f.mu, func() bool {
		at = u.at
		if f.joining != nil {
			at = *f.joining
		}
		return u.forwardsLocked() || u.s.v < moqt.Draft17
	})
	if err != nil {
		return place{}
	}
	return at
}
