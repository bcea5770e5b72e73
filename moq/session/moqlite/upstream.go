package moqlite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// upstream is a broadcast of the peer, a [moq.Source].
type upstream struct {
	s        *Session
	path     string            // as the peer names it
	watchdog *ingress.Watchdog // nil: it is not announced
	below    bool              // the peer has announced only a prefix of it, see Below
	identity lite07.Identity   // that it has announced on 07

	mu   sync.Mutex // guards list
	list *trackList // nil while nobody asks for it
}

// Source pulls a path of the peer, whether it is announced or not.
func (s *Session) Source(path string) moq.Source { return &upstream{s: s, path: path} }

// Open pulls a track while it is wanted.
func (u *upstream) Open(w *moq.TrackWriter) { u.s.peer.Pull(w, u.path, u.run, u.s.breakOff) }

// breakOff ends a track or group early. cut: the session has ended, so another route can continue
// it. Otherwise the error is the publisher's.
func (s *Session) breakOff(w ingress.Breakable, err error) (cut bool) {
	if refusal, ok := errors.AsType[*peering.Refusal](err); ok {
		w.Abort(refusal)
		return false
	}
	if cut = s.lost(err); cut {
		w.Lose(egress.ModelError(err))
	} else {
		w.Abort(egress.ModelError(err))
	}
	return cut
}

// lost reports whether err means that the session has ended, and not something about the content. A
// reset can arrive before the close that it belongs to. If no close follows, this wait lets a
// withdrawal of the route arrive first.
func (s *Session) lost(err error) bool {
	if reset, ok := errors.AsType[*core.StreamError](err); ok {
		return reset.Code == core.StreamSessionClosed && peering.EndsSoon(s.peer.Conn.Context())
	}
	return s.peer.Conn.Context().Err() != nil || core.Ended(err) || errors.Is(err, moq.ErrClosed)
}

// Fetch requests a group.
func (u *upstream) Fetch(key moq.TrackKey, g *moq.GroupWriter, frame uint64, priority uint8) (cancel func()) {
	if !u.s.v.HasFetch() {
		return nil
	}
	ctx, stop := context.WithCancel(u.s.peer.Conn.Context())
	ok := u.s.peer.Work.Begin(func(context.Context) {
		defer stop()
		if err := u.fetch(ctx, key, g, frame, moq.Limit{}, priority); err != nil {
			u.s.peer.CountTimeout(err)
			g.Abort(egress.ModelError(err))
		}
	})
	if !ok {
		g.Abort(moq.ErrClosed)
	}
	return stop
}

// request opens a stream and sends a request. It waits for credit at most as long as for an answer.
func (s *Session) request(ctx context.Context, kind lite.BidiStream, class core.Class, body func(b []byte) []byte) (core.Stream, error) {
	if s.peer.GoneAway.Load() {
		return nil, moq.ErrGoingAway
	}
	ctx, cancel := context.WithTimeoutCause(ctx, s.peer.Limits.Request, moq.ErrTimeout)
	defer cancel()
	span := peering.Brief
	if class == core.ClassSubscribe {
		span = peering.Lasting
	}
	stream, err := s.peer.OpenRequest(ctx, span)
	if err != nil {
		return nil, fmt.Errorf("open stream: %w", cmp.Or(context.Cause(ctx), err))
	}
	stream.SetPriority(peering.ControlUrgency)
	stop := context.AfterFunc(ctx, func() { stream.Reset(core.StreamCancelled) })
	defer stop()
	if err := s.send(stream, class, body(kind.Append(nil, s.v))); err != nil {
		cancelStream(stream)
		return nil, fmt.Errorf("send request: %w", cmp.Or(context.Cause(ctx), err))
	}
	return stream, nil
}

// run serves a track until it ends. It subscribes without waiting for the track's info, which would
// cost a round trip to the publisher.
func (u *upstream) run(ctx context.Context, w *moq.TrackWriter) (err error) {
	if u.barred(w.Key()) {
		return moq.ErrNotFound
	}
	asking, giveUp := context.WithCancelCause(ctx)
	defer func() { giveUp(err) }() // so the track ends with this error, whichever request ends it
	description := u.describe(asking, w)
	described := description.done
	settle := func() {
		for !awaitSubscriber(w, described) && !closed(described) {
			if w.Release() { // first, so that a reader who comes now gets a new track, and not the end of this one
				giveUp(nil)
				<-described
			}
		}
	}
	settle()
	wanted := func(d moq.Demand) bool { return d.Subscribers > 0 }
	keep := func() time.Duration { return keepIdle(w.Track()) }
	return ingress.Supply(ctx, w, keep, wanted, func(d moq.Demand) (over bool, err error) {
		if u.s.v >= lite.V07 {
			over, err = u.subscribe07(ctx, w, d, description)
		} else {
			over, err = u.subscribe(ctx, w, d)
		}
		u.s.peer.Avoid(u.watchdog, err)
		switch {
		case errors.Is(err, errUnserved) && !closed(described):
			// A relay has replaced a publisher that did not answer. It asks the new one for the info,
			// but not for the subscription.
			<-described
			return false, nil
		case !over && err == nil:
			settle()
		}
		return over, err
	})
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// awaitSubscriber waits until the track has a subscriber or is described. It returns false if nobody
// waits for the track any more.
func awaitSubscriber(w *moq.TrackWriter, described <-chan struct{}) bool {
	for {
		want, changed := w.Demand()
		if want.Holders == 0 || want.Subscribers > 0 {
			return want.Holders > 0
		}
		select {
		case <-changed:
		case <-described:
			return true
		}
	}
}

// broadcast returns the peer's path for a track's broadcast.
func (u *upstream) broadcast(key moq.TrackKey) string {
	return wire.JoinPath(u.path, key.Suffix)
}

// fetch reads a group into g: its frames from one on, or its objects, up to last if that is set.
func (u *upstream) fetch(ctx context.Context, key moq.TrackKey, g *moq.GroupWriter, frame uint64, last moq.Limit, priority uint8) error {
	if u.barred(key) {
		return moq.ErrNotFound
	}
	done, err := u.s.peer.BeginFetch(ctx, u.broadcast(key))
	if err != nil {
		return err
	}
	defer done()
	if u.s.v >= lite.V07 {
		return u.fetch07(ctx, key, g, frame, priority)
	}
	kind := lite.StreamFetch
	switch t := g.Track(); {
	case t.IsReplay():
	case u.s.carriesObjects() && (last.Set || t.HasObjects()):
		kind = streamFetchObjects
	case closed(u.s.setupc) && u.s.peerExtensions.neighbours:
		kind = streamFetchNeighbours
	}
	if !last.Set {
		last.V = wire.MaxVarint
	}
	stream, err := u.s.request(ctx, kind, core.ClassFetch, func(b []byte) []byte {
		if kind == streamFetchObjects {
			b = wire.AppendVarint(b, last.V)
		}
		m := lite.Fetch{Broadcast: u.broadcast(key), Track: u.s.wireName(key.Name), Priority: priority, Group: g.Sequence(), FrameStart: frame}
		return m.Append(b, u.s.v)
	})
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { cancelStream(stream) })()
	u.s.peer.Counters().Ingress.Fetches.Add(1)
	in := u.s.newIngest(stream)
	in.watchdog, in.broadcast = u.watchdog, u.broadcast(key)
	defer in.Release()
	if err = in.first(); err == nil && kind == streamFetchNeighbours {
		err = in.learnNeighbours(g)
	}
	switch {
	case err != nil:
	case kind != streamFetchObjects:
		_, err = in.frames(u.s.newParser(g))
	default:
		if err = ingress.CopyFetched(g, &in.Reader, in); err == nil {
			err = g.Close()
		}
	}
	if err == nil {
		stream.Close()
		return nil
	}
	cancelStream(stream)
	if ctx.Err() != nil {
		err = moq.ErrCancelled
	}
	return err
}

// answers reports whether the peer answered a request that ended with err, which can be nil. A
// timeout at another relay is not an answer.
func answers(err error) bool {
	var reset *core.StreamError
	if err == nil || err == io.EOF {
		return true
	}
	return errors.As(err, &reset) && reset.Remote && reset.Code != core.StreamControlTimeout && reset.Code != core.StreamSessionClosed
}
