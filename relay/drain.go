package relay

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/moq/session"
)

// drain sends GOAWAY to every session and waits until all have left, drain_timeout has passed, or
// kill ends; then the rest is closed. Links that we dialled may stay open, once nothing is pulled
// over them.
func (r *Relay) drain(kill context.Context) {
	timeout := r.cfg.Load().DrainTimeout
	if timeout <= 0 {
		return
	}
	r.log.Info("shutdown requested; draining sessions")
	end := time.Now().Add(timeout)
	r.drainEnd.Store(&end)
	r.draining.Store(true)
	for _, s := range r.sessions.List() {
		if e := s.Status().Engine; e != nil {
			r.handlers.Go(func() { r.goaway(kill, e) })
		}
	}
	r.cluster.Leave()
	r.awaitEmpty(kill, time.Until(end))
}

func (r *Relay) awaitEmpty(kill context.Context, timeout time.Duration) {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	poll := time.NewTicker(drainPoll)
	defer poll.Stop()
	for {
		empty := r.sessions.Empty()
		if !r.cluster.Idle() {
			empty = nil
		}
		select {
		case <-empty:
			r.log.Info("drain complete: every session left; exiting")
			return
		case <-poll.C:
			if r.onlyIdlePeers() {
				r.log.Info("drain complete: those left are relays that pull nothing; exiting")
				return
			}
		case <-kill.Done():
			r.log.Warn("second shutdown signal; exiting immediately")
			return
		case <-timer.C:
			n := r.sessions.CloseAll(session.CodeGoawayTimeout, "drain timeout")
			r.log.Warn("drain deadline force-closed sessions; exiting", "sessions", n)
			return
		}
	}
}

// onlyIdlePeers reports whether only peers are left and nothing is pulled between them and us. They
// stay until we are gone, and then dial again.
func (r *Relay) onlyIdlePeers() bool {
	left := r.sessions.List()
	if len(left) == 0 || !r.cluster.Idle() {
		return false
	}
	for _, s := range left {
		if st := s.Status(); st.Engine == nil || !st.Grant.Peer || !st.Engine.Idle() {
			return false
		}
	}
	return true
}

// drainPoll is the time between two checks of who is left.
const drainPoll = 200 * time.Millisecond

// goawayWait bounds the sending of a GOAWAY.
const goawayWait = time.Second

// goaway asks a session to leave, and says by when if the protocol can.
func (r *Relay) goaway(ctx context.Context, s session.Engine) {
	ctx, cancel := context.WithTimeout(ctx, goawayWait)
	defer cancel()
	var err error
	if timed, ok := s.(interface {
		GoawayWithin(ctx context.Context, uri string, timeout time.Duration) error
	}); ok {
		err = timed.GoawayWithin(ctx, "", max(time.Until(*r.drainEnd.Load()), time.Millisecond)) // 0 would be no limit
	} else {
		err = s.Goaway(ctx, "")
	}
	if err != nil {
		r.log.Debug("goaway", "err", err)
	}
}
