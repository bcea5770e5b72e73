package ietf

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// idlePull is how long a subscription without readers continues. After asking for a track's info,
// readers usually subscribe, and a publisher that gets two requests may send everything twice.
const idlePull = 2 * time.Second

// upstream is a namespace of the peer, a [moq.Source].
type upstream struct {
	s     *Session
	path  string // as the peer names it
	below bool   // the peer has announced only a prefix of it, see Below

	watchdog *ingress.Watchdog // nil: it is not announced

	clocks  sync.Map // the trackClock of each track that states a timescale, by key
	offered sync.Map // tracks that the peer offers, by key
}

// Source pulls a path of the peer, whether it is announced or not.
func (s *Session) Source(path string) moq.Source { return &upstream{s: s, path: path} }

// Open pulls a track while it is wanted.
func (u *upstream) Open(w *moq.TrackWriter) { u.s.peer.Pull(w, u.path, u.run, u.s.breakOff) }

// breakOff ends a track or group early. cut: the session has ended, so another route can continue
// it. Otherwise the error is the publisher's.
func (s *Session) breakOff(w ingress.Breakable, err error) (cut bool) {
	if peering.IsViolation(err) {
		s.peer.Fail(err)
	}
	// No other route leads to this publisher, or the relay passes on what that has said.
	if _, done := publisherSaid[moqt.PublishDone](err); done && (s.shares() || s.routesTracks()) {
		w.Abort(err)
		return false
	}
	if cut = peering.IsViolation(err) || s.lost(err); cut {
		w.Lose(moq.ErrClosed)
	} else {
		w.Abort(s.modelError(err))
	}
	return cut
}

// lost reports whether err means that the session has ended, and not something about the content.
func (s *Session) lost(err error) bool {
	if s.peer.Conn.Context().Err() != nil || core.Ended(err) {
		return true
	}
	return errors.Is(s.modelError(err), moq.ErrClosed) && peering.EndsSoon(s.peer.Conn.Context())
}

// track returns the peer's name for a track.
func (u *upstream) track(key moq.TrackKey) moqt.Track {
	return moqt.Track{Namespace: moqt.SplitPath(wire.JoinPath(u.path, key.Suffix)), Name: key.Name}
}

// run serves a track until it ends.
func (u *upstream) run(ctx context.Context, w *moq.TrackWriter) error {
	if u.barred(w.Key()) {
		return moq.ErrNotFound
	}
	defer u.clocks.Delete(w.Key())
	wanted := func(d moq.Demand) bool { return d.Holders > 0 }
	keep := func() time.Duration { return ingress.IdleTrack }
	return ingress.Supply(ctx, w, keep, wanted, func(d moq.Demand) (over bool, err error) { return u.pull(ctx, w, d) })
}

// pull subscribes to the track while it is wanted. over: the track and w have ended; otherwise
// nobody wants it now.
func (u *upstream) pull(ctx context.Context, w *moq.TrackWriter, want moq.Demand) (over bool, err error) {
	u.s.peer.Streams.Subscribed(int(u.s.pulls.Add(1)))
	defer u.s.pulls.Add(-1)
	p := &pull{
		s: u.s, u: u, w: w, watchdog: u.watchdog, track: u.track(w.Key()), urgency: urgencyOf(want),
		answered: make(chan struct{}, 1), in: ingress.NewIntake[*incoming](floorOf(want.Start)),
	}
	p.subgroups.Track, p.subgroups.Run = w, u.s.peer.Work.Begin
	p.subgroups.Fetch = func(ctx context.Context, g *moq.GroupWriter, last moq.Limit) error {
		return u.fetch(ctx, w.Key(), g, last, moq.DefaultTrackInfo.Priority)
	}
	if o, ok := u.offered.LoadAndDelete(w.Key()); ok {
		defer close(o.(*offered).over)
		err = p.accept(o.(*offered))
	} else {
		err = p.ask(ctx, want)
	}
	if err != nil {
		if ctx.Err() == nil && err == errUnwanted {
			return false, nil
		}
		u.s.peer.Avoid(u.watchdog, u.s.modelError(err))
		return false, err
	}
	defer u.s.aliases.remove(p.alias)
	defer func() {
		p.in.Stop(cmp.Or(err, context.Cause(ctx)), func(in *incoming) { in.stream.Stop(u.s.streamCode(moqt.StreamCancelled)) })
	}()
	ingress := &u.s.peer.Counters().Ingress
	ingress.SubscriptionsOpened.Add(1)
	defer ingress.SubscriptionsClosed.Add(1)
	defer u.s.peer.Pulled.Join(wire.JoinPath(u.path, w.Key().Suffix), &ingress.Broadcasts, &ingress.BroadcastsClosed)()
	return p.follow(ctx)
}

// floorOf returns the lowest group that a subscription requests.
func floorOf(asked moq.Start) uint64 {
	if asked.Kind == moq.StartAt {
		return asked.Group
	}
	return ingress.LiveEdge
}

// errUnwanted: nobody is waiting for the track any more.
var errUnwanted = moq.ErrCancelled

// ask subscribes while somebody is waiting.
func (p *pull) ask(ctx context.Context, want moq.Demand) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := ingress.WhileWanted(ctx, p.w, func() { cancel(errUnwanted) })
	defer stop()
	defer p.watchdog.Request()()
	params := p.s.subscribeParams(want)
	if p.s.peer.Config.Setup.Metrics && p.s.peerSetup.Metrics {
		params.Publisher = p.w.Publisher()
	}
	params.HopPath = p.s.relayPath(p.w.Relay())
	if next, _ := ingress.GroupRequest(p.w); next.Set && p.s.takesObjects(p.w.Track()) {
		params.NewGroup = moqt.Some(min(next.V, wire.MaxVarint))
	}
	x, answer, err := p.s.request(ctx, func(id uint64) moqt.Message {
		return moqt.Subscribe{RequestID: id, Track: p.track, Params: params}
	})
	if answers(err) {
		p.watchdog.Heard()
	}
	if err != nil {
		return err
	}
	ok, accepted := answer.(moqt.SubscribeOK)
	if !accepted {
		return unexpected(answer)
	}
	return p.join(x, ok)
}

// accept accepts a track that the peer offers.
func (p *pull) accept(o *offered) error {
	ok, updated, err := o.accept(p.s)
	if err != nil {
		return err
	}
	p.urgency, p.updating, p.offered = moqt.DefaultPriority, updated, true
	return p.join(o.x, ok)
}

// join makes p the reader for the track's data.
func (p *pull) join(x exchange, ok moqt.SubscribeOK) error {
	p.x, p.alias = x, ok.Alias
	if err := p.take(ok); err != nil {
		x.cancel()
		return err
	}
	start := ok.Params.Largest.V.Group // without it the track is empty and begins at its first group
	if p.in.Floor != ingress.LiveEdge {
		start = p.in.Floor
	}
	p.w.SetStart(start)
	if !p.s.aliases.add(p.alias, p) {
		return violation(moqt.CloseDuplicateTrackAlias, "alias %d stands for two tracks", p.alias)
	}
	return nil
}

// subscribeParams encodes a demand.
func (s *Session) subscribeParams(d moq.Demand) moqt.Params {
	if s.quirks().unfinished {
		return moqt.Params{}
	}
	p := moqt.Params{
		Forward: moqt.Some(true), Priority: moqt.Some(urgencyOf(d)), GroupOrder: moqt.Descending,
	}
	if d.Start.Kind == moq.StartAt {
		p.Filter = moqt.Some(moqt.Filter{Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: d.Start.Group}})
	}
	return p
}

// urgencyOf returns the encoded priority of a demand. Requests for a track's info have none; the
// reader that follows sets it.
func urgencyOf(d moq.Demand) uint8 {
	if d.Subscribers == 0 {
		return moqt.DefaultPriority
	}
	return 255 - d.Priority
}
