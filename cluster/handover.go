package cluster

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

const (
	// overlap is how long a session may continue after a change of settings.
	overlap = 10 * time.Second
	// settle is the time for announcements to arrive over a new session before the old one may close.
	settle = time.Second
	// idleEvery is the interval at which a replaced session is checked for subscriptions.
	idleEvery = 250 * time.Millisecond
)

// follow applies new settings. If they require a new session, it is dialled first.
func (l *link) follow(ctx context.Context, e peers.Entry) {
	from := l.entry
	l.entry = e
	switch peers.Transition(from, e) {
	case peers.Reprice:
		l.reprice()
		if from.Declared() != e.Declared() { // the cost is declared only at the start of a session; the current one remains usable until then
			l.replace(ctx)
		}
	case peers.Redial:
		l.replace(ctx)
		l.replaceWithin(overlap)
	}
}

// replace dials a replacement for the current session.
func (l *link) replace(ctx context.Context) {
	l.c.cfg.Counters.Replacements.Add(1)
	l.target, l.backoff = nil, peers.Backoff{}
	l.begin(ctx)
}

// askedToLeave handles a GOAWAY. Without a URI, or with one that is not allowed, the session continues until the peer
// closes it. The session itself raises the cost of its routes, so that nothing new is started there.
func (l *link) askedToLeave(ctx context.Context, a *attempt, uri string) {
	if a != l.live {
		return // it is already being replaced
	}
	a.leaving = true
	log := l.c.cfg.Log.With("peer", string(a.entry.Key))
	target, err := peers.Redirected(l.entry, uri, l.c.cfg.Redirect)
	switch {
	case uri == "":
		log.Info("peer is restarting; serving until it closes the session")
		return
	case err != nil:
		log.Warn("upstream GOAWAY is not followed; serving until the peer closes the session", "err", err)
		return
	}
	l.target = &target
	l.replaceWithin(l.c.cfg.Handover)
	if a.uptime(time.Now()) < peers.Stable {
		// A redirect straight after the handshake counts as a failed attempt. Two relays that redirect to each other
		// are therefore dialled no faster than any other peer that fails.
		wait := l.backoff.Wait(0, l.c.cfg.random())
		l.c.cfg.Counters.Failures.Add(1)
		log.Warn("cluster peer redirects at once; will follow", "other", string(target.Key), "wait", wait.Round(time.Millisecond))
		l.retry.Reset(wait)
		return
	}
	l.c.cfg.Counters.Migrations.Add(1)
	log.Info("upstream GOAWAY; migrating", "other", string(target.Key))
	l.dial(ctx)
}

// replaceWithin closes the live session after d, whether its replacement is up or not. A session still draining after
// an earlier change is closed now.
func (l *link) replaceWithin(d time.Duration) {
	if l.live == nil {
		return
	}
	if l.old != nil {
		l.old.cancel(errReplaced)
	}
	l.due = l.live
	l.deadline.Reset(d)
}

// retire drains a session that has been replaced. Its routes get the highest cost, so subscriptions move away at their
// next group. It closes when it is idle, or at its deadline. A session that is still draining is closed now.
func (l *link) retire(a *attempt) {
	if l.old != nil {
		l.old.cancel(errReplaced)
	}
	l.old = a
	a.session.SetLinkCost(lite.Some(moq.MaxCost))
	l.idle.Reset(settle)
	if l.due != a {
		l.due = a
		l.deadline.Reset(overlap)
	}
}

// drain lets the last session of an unwanted link run out, since the peer that replaces it may not be up yet.
func (l *link) drain(ctx context.Context) {
	l.retry.Stop()
	l.measure.Stop()
	l.meet(0)
	for _, a := range []*attempt{l.next, l.old} {
		if a != nil {
			a.cancel(errReplaced)
		}
	}
	last := l.live
	l.live, l.next, l.old = nil, nil, nil
	l.count()
	if last == nil {
		return
	}
	l.due = nil // regardless of an earlier deadline
	l.retire(last)
	l.lookIdle()
	for l.old != nil {
		select {
		case <-ctx.Done():
			return
		case ev := <-l.events:
			l.take(ctx, ev)
		case <-l.deadline.C:
			l.closeOverdue()
		case <-l.idle.C:
			l.lookIdle()
		}
	}
}

func (l *link) lookIdle() {
	switch {
	case l.old == nil:
	case l.old.session.Idle():
		l.old.cancel(errReplaced)
	default:
		l.idle.Reset(idleEvery)
	}
}

// closeOverdue closes a session that should have been replaced by now.
func (l *link) closeOverdue() {
	if l.due == nil {
		return
	}
	l.c.cfg.Counters.Overstays.Add(1)
	l.c.cfg.Log.Warn("old session did not drain in time; closing", "peer", string(l.due.entry.Key))
	l.due.cancel(&session.CloseError{Code: session.CodeGoawayTimeout, Reason: "handed over"})
}
