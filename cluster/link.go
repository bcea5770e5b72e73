package cluster

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq/session"
)

// link keeps a session with one peer. Its goroutine owns all fields up to mu. There are at most three sessions:
//
//	next   being dialled, to become live
//	live   up and serving
//	old    replaced, and serving what has not moved yet
type link struct {
	c        *Cluster
	key      peers.Key
	orders   chan peers.Entry // latest settings; holds one
	unwanted chan struct{}    // closed when the link is no longer wanted
	events   chan event
	repriced chan struct{} // the price of the neighbour has changed; holds one signal

	entry    peers.Entry  // current settings
	target   *peers.Entry // target of a redirect, for the next dial only
	backoff  peers.Backoff
	measured uint64 // latest measured cost; 0 = none

	neighbour uint64 // hop id of the peer in the last session; 0 = unknown
	selfDials int    // how many dials in a row have reached this relay itself

	id       uint64 // hop id of the peer, as registered in the cluster; 0 = none
	attempts uint64
	reached  string // transport of the last session; "" = none
	lastErr  string
	rejected bool // the peer rejected the last attempt
	counted  bool // counted in Cluster.up
	everUp   bool // it has been up

	next, live, old *attempt
	due             *attempt    // live or old: the session that deadline closes
	retry           *time.Timer // the next dial
	deadline        *time.Timer // the session in due has to close
	idle            *time.Timer // check whether old is idle
	measure         *time.Timer // the next measurement
	renewal         *time.Timer // check for changed credentials
	outdated        time.Time   // since when live has outdated credentials; zero = it has not
	sessions        sync.WaitGroup

	mu       sync.Mutex // guards the following fields
	status   LinkStatus
	listedID uint64  // the last hop id on which a session and the planned trees agreed
	serving  Session // nil = no session
}

func newLink(c *Cluster, e peers.Entry) *link {
	l := &link{
		c: c, key: e.Key, entry: e,
		orders: make(chan peers.Entry, 1), unwanted: make(chan struct{}), events: make(chan event),
		repriced: make(chan struct{}, 1),
	}
	l.publish()
	return l
}

// order sets new settings. Only the cluster's goroutine calls it.
func (l *link) order(e peers.Entry) {
	select {
	case <-l.orders:
	default:
	}
	l.orders <- e
}

func stoppedTimer() *time.Timer {
	t := time.NewTimer(time.Hour)
	t.Stop()
	return t
}

// run maintains the link until ctx ends, or until it is unwanted and drained.
func (l *link) run(ctx context.Context) {
	defer l.sessions.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	defer l.leave()
	l.retry, l.deadline, l.idle, l.measure = stoppedTimer(), stoppedTimer(), stoppedTimer(), stoppedTimer()
	l.renewal = stoppedTimer()
	l.scheduleRenewal()
	l.begin(ctx)
	for {
		l.publish()
		select {
		case <-ctx.Done():
			return
		case <-l.unwanted:
			l.drain(ctx)
			return
		case e := <-l.orders:
			l.follow(ctx, e)
		case ev := <-l.events:
			l.take(ctx, ev)
		case <-l.repriced:
			l.setPrice()
		case <-l.retry.C:
			l.begin(ctx)
		case <-l.deadline.C:
			l.closeOverdue()
		case <-l.idle.C:
			l.lookIdle()
		case <-l.renewal.C:
			l.renew(ctx)
		case <-l.measure.C:
			l.takeSample()
		}
	}
}

// leave stops the timers and updates the cluster.
func (l *link) leave() {
	for _, t := range []*time.Timer{l.retry, l.deadline, l.idle, l.measure, l.renewal} {
		t.Stop()
	}
	l.live, l.next, l.old, l.due = nil, nil, nil, nil
	l.count()
	l.c.identify(l, 0)
	l.meet(0)
	l.publish()
}

// dial starts an attempt and cancels one that is not up yet.
func (l *link) dial(ctx context.Context) {
	if l.next != nil {
		l.next.cancel(errReplaced)
	}
	l.retry.Stop()
	e := l.entry
	if l.target != nil {
		e, l.target = *l.target, nil
	}
	serving, cancel := context.WithCancelCause(ctx)
	a := &attempt{entry: e, token: l.c.cfg.Token(), cancel: cancel, goaway: make(chan string, 1), bye: l.c.leaving, hold: l.c.hold, began: time.Now()}
	a.shown = l.c.credentials(e)
	a.request = l.request(e, a.token, a.goaway)
	l.next = a
	l.attempts++
	l.c.cfg.Counters.Dials.Add(1)
	l.c.cfg.Log.Info("dialing cluster peer", "peer", string(e.Key))
	l.sessions.Go(func() {
		defer cancel(nil)
		a.try(serving, l.c.cfg.Dial, func(what any) {
			select {
			case l.events <- event{a, what}:
			case <-ctx.Done(): // the link has ended
			}
		})
	})
}

func (l *link) request(e peers.Entry, token string, goaway chan<- string) Request {
	return Request{
		URL: e.DialURL(token), Peer: e.Key, ServerName: e.ServerName, PeerID: e.ID, Reached: l.reached,
		LinkCost: l.price(), Declare: l.declared(e), Capacity: l.entry.Capacity, Upstream: l.entry.Upstream,
		OnGoaway: func(uri string) {
			select {
			case goaway <- uri:
			default:
			}
		},
	}
}

var errReplaced = &session.CloseError{Code: session.CodeNoError, Reason: "replaced"}

// take handles an event. Events of sessions that are none of the three are outdated.
func (l *link) take(ctx context.Context, ev event) {
	a := ev.from
	if a != l.next && a != l.live && a != l.old {
		return
	}
	switch what := ev.what.(type) {
	case cameUp:
		l.cameUp(a, what)
	case accepted:
		l.accepted(a)
	case askedToLeave:
		l.askedToLeave(ctx, a, what.uri)
	case ended:
		l.ended(a, what.err)
	}
}

func (l *link) cameUp(a *attempt, up cameUp) {
	a.session, a.setup, a.id = up.session, up.setup, cmp.Or(up.setup.Hop, a.entry.ID)
	if a.refused = l.c.checkHopID(string(a.entry.Key), a.id); a.refused != nil {
		a.cancel(&session.CloseError{Code: session.CodeInternal, Reason: a.refused.Error()})
		return
	}
	a.up, l.reached = time.Now(), up.session.Transport
	before := l.live
	l.next, l.live = nil, a
	if before != nil {
		l.retire(before)
	}
	l.meet(a.id)
	l.reprice()
	l.publish()
	l.c.identify(l, a.id)
}

// accepted handles the end of the probation: the peer has not rejected us.
func (l *link) accepted(a *attempt) {
	a.accepted, l.everUp = true, true
	if a != l.live {
		return
	}
	l.rejected = false
	l.count()
	l.c.cfg.Log.Info("cluster peer connected", "peer", string(a.entry.Key), "conn", a.session.Conn, "proto", a.session.Proto, "hop_id", a.id)
}

// count updates whether the link counts as up. A session on probation continues the state before it. If it counted by
// itself, a relay rejected by all peers would never be reported as alone.
func (l *link) count() {
	up := l.live != nil && (l.counted || l.live.accepted)
	if up == l.counted {
		return
	}
	l.counted = up
	if up {
		l.c.linkUp()
	} else {
		l.c.linkDown()
	}
}

func (l *link) ended(a *attempt, err error) {
	if a == l.due {
		l.due = nil
		l.deadline.Stop()
	}
	if a == l.old {
		l.old = nil
		return
	}
	if a.refused != nil {
		err = a.refused
	}
	if a == l.live {
		l.live = nil
		l.count()
		l.c.identify(l, 0)
	} else {
		l.next = nil
	}
	wait := time.Duration(0)
	if l.next == nil {
		wait = max(0, l.backoff.Wait(a.uptime(time.Now()), l.c.cfg.random())-a.elapsed(time.Now()))
		l.retry.Reset(wait)
	}
	if l.handleSelf(a, err) {
		return
	}
	l.report(a, err, wait)
}

// report logs the end of a session. Every attempt is logged, so that an unreachable peer stays visible.
func (l *link) report(a *attempt, err error, wait time.Duration) {
	log := l.c.cfg.Log.With("peer", string(a.entry.Key), "wait", wait.Round(time.Millisecond))
	if !a.up.IsZero() && clean(err) {
		l.c.cfg.Counters.Closes.Add(1)
		l.lastErr, l.rejected = "", false
		log.Info("cluster peer session closed; reconnecting", "dur", a.uptime(time.Now()).Round(time.Millisecond))
		return
	}
	if err == nil {
		err = errors.New("session ended before it was up")
	}
	l.c.cfg.Counters.Failures.Add(1)
	l.lastErr, l.rejected = redact(err.Error(), l.secrets(a)...), rejected(err)
	if l.rejected {
		l.c.cfg.Counters.Rejections.Add(1)
	}
	log.Warn("cluster peer error; will retry", "err", l.lastErr, "rejected", l.rejected)
}

// secrets returns what must not appear in the errors of this attempt.
func (l *link) secrets(a *attempt) []string {
	return []string{a.entry.Token, l.entry.Token, a.token}
}
