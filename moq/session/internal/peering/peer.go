// Package peering has what sessions of both protocols need to deal with a peer: its rights, limits
// and state ([Peer]), its routes ([Link]), and limits on the rate of announcements ([Updates],
// [Pace]).
package peering

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/fetchrange"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// ControlUrgency is the priority of control streams, above all content.
const ControlUrgency int8 = 0

// Peer is the other end of a session, for either protocol.
type Peer struct {
	Conn     core.Conn
	Config   core.Config
	Access   core.Access // set by Serve
	Limits   core.Limits
	Admitted *core.Counters // those that the session began with; announcements start and end in them
	Log      *slog.Logger
	WideHops bool // the protocol carries hop ids of 64 bits; set before Serve

	Link     Link
	Work     Work
	Sender   *egress.Sender
	HalfOpen *HalfOpen
	Streams  *Streams
	Requests core.Slots // of the peer
	Watches  core.Slots // announce requests among them

	Ranges fetchrange.Window // of the ranges that we fetch from the peer

	Viewed  Broadcasts // that the peer reads
	Pulled  Broadcasts // of the peer's that we read
	Pending Pending    // answers that the peer is waiting for

	GoneAway atomic.Bool // the peer sent GOAWAY
	Leaving  atomic.Bool // we sent GOAWAY
	failed   atomic.Bool // Fail has closed the connection

	mu       sync.Mutex // guards counters until Serve has begun
	counters *atomic.Pointer[core.Counters]

	decisions decisions // that a new token can reverse

	isLink       bool         // see core.Config.IsLink; set by Serve
	credit       credit       // for the streams of our requests
	groupStreams groupStreams // of the peer's subscriptions

	replayFetches chan struct{} // a token for each fetch of a replay that we have open

	warnSilent, warnSurplus, warnFlattened, warnNoStream, warnNoMemory sync.Once

	warnApart, warnWithheld rate.Sometimes
}

// Init sets up a peer that has connected. Groups are sent over sending, which is conn or a wrapper
// of it.
func (p *Peer) Init(conn, sending core.Conn, cfg core.Config) {
	cfg = cfg.WithDefaults()
	p.Conn, p.Config, p.Limits, p.Admitted, p.Log = conn, cfg, cfg.Limits, cfg.Counters, cfg.Log
	p.counters = new(atomic.Pointer[core.Counters])
	p.counters.Store(cfg.Counters)
	p.Link.Change(func(l *route.Link) { l.ID, l.Capacity = cfg.AssignedID, cfg.Capacity })
	p.Link.SetCost(cfg.LinkCost)
	p.Work.conn, p.Work.fail, p.Work.served = conn.Context(), p.Fail, make(chan struct{})
	p.Sender = egress.NewSender(sending, cfg.Limits, cfg.Counters)
	p.replayFetches = make(chan struct{}, maxReplayFetches)
	p.Sender.ToRelay = p.Link.toRelay
	p.Sender.Since = func(track string) time.Time { return p.Access.Since(track) }
	p.Sender.OnFlatten = p.flattened
	p.Sender.OnSent = cfg.OnSent
	p.Sender.Delivered = cmp.Or(cfg.Delivered, p.Sender.Delivered)
	p.warnApart.Interval, p.warnWithheld.Interval = apartEvery, apartEvery
}

// Serve runs a session until its connection ends, and returns the reason. All goroutines of the
// session have ended by then. start starts what the protocol needs besides sending groups.
func (p *Peer) Serve(ctx context.Context, access core.Access, start func()) error {
	p.admit(access)
	close(p.Work.served)
	stop := context.AfterFunc(ctx, func() { p.Fail(context.Cause(ctx)) })
	defer stop()
	start()
	p.Sender.Run(p.Conn.Context()) // returns when the connection ends
	p.Work.Wait()                  // finished tracks are complete after this
	cause := context.Cause(p.Conn.Context())
	p.Counters().Ended[core.EndOf(cause)].Add(1)
	return cause
}

// Counters returns those in which the session is counted now.
func (p *Peer) Counters() *core.Counters { return p.counters.Load() }

// Received counts payload of a broadcast.
func (p *Peer) Received(broadcast string, bytes int) {
	p.Counters().Ingress.Bytes.Add(uint64(bytes))
	if p.Config.OnPayload != nil {
		p.Config.OnPayload(broadcast, bytes)
	}
}

// Sent counts payload of a broadcast that was fetched. The sender counts that of subscriptions.
func (p *Peer) Sent(broadcast string, bytes int) {
	p.Counters().Egress.Bytes.Add(uint64(bytes))
	if p.Config.OnSent != nil {
		p.Config.OnSent(broadcast, bytes)
	}
}

// admit applies the peer's rights and limits.
func (p *Peer) admit(access core.Access) {
	p.Access = access.WithDefaults()
	if access.Counting != nil {
		p.mu.Lock() // a GOAWAY may be sent at the same time
		p.counters = access.Counting
		p.mu.Unlock()
	} else if access.Counters != nil {
		p.counters.Store(access.Counters)
	}
	p.Admitted = p.Counters()
	if access.Limits != nil {
		p.Limits = access.Limits.WithDefaults()
	}
	l := p.Limits
	p.Sender.Restrict(l, p.Admitted)
	egress.CountIn(p.Sender, p.counters)
	p.Requests.SetMost(int64(l.Requests + l.Subscriptions))
	p.Watches.SetMost(int64(l.AnnounceRequests))
	p.HalfOpen = NewHalfOpen(l.Opening)
	p.Streams = NewStreams(p.Conn, l.Requests+l.Subscriptions, l.OpenGroups, l.Opening)
	p.isLink = p.Config.IsLink != nil && p.Config.IsLink()
	if p.isLink {
		p.Streams.grantTo(p.Conn)
		p.groupStreams.watch(p.Conn)
	}
}

// Fail closes the connection with the code for err.
func (p *Peer) Fail(err error) {
	var (
		v      *Violation
		closed *core.CloseError
		lost   *core.LostError
	)
	switch {
	case p.Conn.Context().Err() != nil || !p.failed.CompareAndSwap(false, true):
		// Only the first reason counts; others follow from it.
	case errors.As(err, &closed):
		p.Conn.Close(closed.Code, closed.Reason)
	case errors.As(err, &lost):
		p.Conn.Close(core.CodeInternal, "")
	case errors.As(err, &v):
		p.Counters().Violations.Add(1)
		p.Log.Debug("closing session", "err", v.Err)
		p.Conn.Close(v.Code, v.Err.Error())
	case TimedOut(err):
		p.Conn.Close(core.CodeControlTimeout, "")
	case errors.Is(err, context.Canceled):
		p.Conn.Close(core.CodeNoError, "")
	default:
		p.Conn.Close(core.CodeInternal, "")
	}
}

// Finish waits until all data of finished tracks has been sent, or until ctx ends, and then closes
// the session without an error.
func (p *Peer) Finish(ctx context.Context) {
	p.Pending.Await(ctx, p.Conn.Context())
	core.Flush(ctx, p.Conn)
	p.Conn.Close(core.CodeNoError, "")
}

// Pull runs a subscription for a track of the peer's broadcast at path, and ends the track if that fails.
func (p *Peer) Pull(w *moq.TrackWriter, path string, run func(context.Context, *moq.TrackWriter) error, breakOff func(ingress.Breakable, error) bool) {
	ok := p.Work.Begin(func(ctx context.Context) {
		if ctx.Err() != nil {
			w.Lose(moq.ErrClosed)
			return
		}
		if p.followsTokens() { // the subscription can outlast the announcement
			_, release := p.Publishing(path)
			defer release()
		}
		if err := run(ctx, w); err != nil {
			p.CountTimeout(err)
			breakOff(w, err)
		}
	})
	if !ok {
		w.Lose(moq.ErrClosed)
	}
}

// maxReplayFetches is how many groups of replays we fetch from a peer at a time. However many viewers rewind, streams and
// requests are left for live broadcasts.
const maxReplayFetches = 256

// BeginFetch waits until a group of a path may be fetched from the peer. The caller calls done when the fetch has ended.
func (p *Peer) BeginFetch(ctx context.Context, path string) (done func(), err error) {
	if !replay.Within(path) {
		return func() {}, nil
	}
	select {
	case p.replayFetches <- struct{}{}:
		return func() { <-p.replayFetches }, nil
	case <-ctx.Done():
		return nil, moq.ErrCancelled
	}
}

// GoesAway handles a GOAWAY. wait is when the peer will close the session; 0 if it does not say. It
// returns false if this is not the first one.
func (p *Peer) GoesAway(uri string, wait time.Duration) (first bool) {
	if !p.GoneAway.CompareAndSwap(false, true) {
		return false
	}
	p.Log.Debug("peer is going away", "wait", wait)
	p.Link.Change(func(l *route.Link) { l.Leaving = true })
	if p.Config.OnGoaway != nil {
		p.Config.OnGoaway(uri)
	}
	return true
}

// Join adds the session to the origin. cost says which costs announcements carry. routesTracks reports whether
// the peer tells who publishes a shared namespace.
func (p *Peer) Join(cost route.CostKind, routesTracks func() bool) *moq.Neighbour {
	p.Link.Change(func(l *route.Link) {
		l.WireCost, l.Trusted, l.Watched, l.Stamp = cost, p.Access.Peer, p.Access.Watched, core.RandomID()
	})
	n := p.Link.Join(p.Access.Origin)
	n.SetConnection(connection{p.Conn})
	if p.Config.Tracks {
		n.OnApart(func(path string, untold bool) {
			if !untold || !routesTracks() {
				p.apart(path)
			}
		})
	}
	if p.Config.OnJoin != nil {
		p.Config.OnJoin(n)
	}
	p.probeWhileUsed(n)
	return n
}

// Path returns the absolute path for one that the peer uses.
func (p *Peer) Path(relative string) string { return wire.JoinPath(p.Access.Root, relative) }

// Key returns the track that the peer reads when it asks for a name at a path of its own, where it has found b and suffix.
func (p *Peer) Key(path string, b *moq.Broadcast, suffix, name string) moq.TrackKey {
	return moq.TrackKey{Suffix: suffix, Name: p.Access.Track(p.Path(path), b, name)}
}

// Reader identifies the peer when it looks up routes. id is its hop id, or 0. allow reports which
// absolute paths it may see.
func (p *Peer) Reader(id uint64, allow func(path string) bool) moq.Reader {
	return moq.Reader{
		ID: cmp.Or(id, p.Config.AssignedID), MaxHops: p.Limits.MaxHops, Hidden: p.Access.Peer, Allow: allow,
		Upstream: p.Config.Upstream || p.Access.Upstream,
	}
}

// CountSent counts bytes of control messages.
func (p *Peer) CountSent(class core.Class, bytes int) {
	p.mu.Lock()
	sent := &p.Counters().Control.Sent[class]
	p.mu.Unlock()
	sent.Add(uint64(bytes))
}

// CountTimeout counts err if it is a timeout.
func (p *Peer) CountTimeout(err error) {
	if TimedOut(err) {
		p.Counters().TimedOut.Add(1)
	}
}

// Silent counts a route on which the peer does not answer, and logs the first.
func (p *Peer) Silent(path string) {
	p.Counters().SilentRoutes.Add(1)
	p.warnSilent.Do(func() { p.Log.Warn("peer leaves requests unanswered", "broadcast", path) })
}

// Avoid moves the watchdog's broadcast to another route, if there is one, when err says that this link has no room for it.
// Call it before the track is ended with err.
func (p *Peer) Avoid(w *ingress.Watchdog, err error) {
	if p.isLink && Overloaded(err) {
		w.Refused()
	}
}

// Surplus counts a refused announcement, and logs the first. Most protocols have no way to tell the
// peer.
func (p *Peer) Surplus(over core.Limit, why error) {
	p.Counters().Limited.Over(over)
	p.warnSurplus.Do(func() { p.Log.Warn("announcements refused", "limit", over.String(), "err", why) })
}

// flattened counts a subscription that gets less than was published, and logs the first if others depend on the peer.
func (p *Peer) flattened(track string) {
	p.Counters().Flattened.Add(1)
	if p.Link.toRelay() {
		p.warnFlattened.Do(func() { p.Log.Warn("peer cannot carry subgroups, object ids or properties", "track", track) })
	}
}

// apartEvery is the shortest time between two warnings of apart, or of Withheld.
const apartEvery = time.Minute

// apart counts and logs that viewers do not get the objects of publishers behind the peer together with those of others.
func (p *Peer) apart(path string) {
	p.Access.Origin.CountUncombined()
	p.warnApart.Do(func() { p.Log.Warn("publishers of a namespace are not combined", "broadcast", path) })
}

// Withheld counts a request of the peer for which [moq.Broadcast.Withholds] holds, and logs it.
func (p *Peer) Withheld(path string) {
	p.Access.Origin.CountWithheld()
	p.warnWithheld.Do(func() { p.Log.Warn("request is not passed between relays without hop ids", "broadcast", path) })
}

// Violation is an error for which the session is closed with a code.
type Violation struct {
	Code core.SessionCode
	Err  error
}

func (v *Violation) Error() string { return v.Err.Error() }

// Unwrap returns the reason.
func (v *Violation) Unwrap() error { return v.Err }

// Violated returns a protocol violation.
func Violated(format string, args ...any) error {
	return &Violation{core.CodeProtocolViolation, fmt.Errorf(format, args...)}
}

// IsViolation reports whether err is one.
func IsViolation(err error) bool {
	var v *Violation
	return errors.As(err, &v)
}

// TimedOut reports whether err is a timeout.
func TimedOut(err error) bool {
	return errors.Is(err, moq.ErrTimeout) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
}

// Announced counts a change of a broadcast that the peer was told.
func (p *Peer) Announced(c moq.Change) {
	p.Admitted.Egress.Announced(c)
	if p.Config.OnAnnounce != nil {
		p.Config.OnAnnounce()
	}
}
