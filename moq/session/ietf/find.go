package ietf

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// allowed reports whether the peer may see an absolute path.
func (s *Session) allowed(path string) bool {
	rel, ok := wire.TrimPathPrefix(path, s.peer.Access.Root)
	return ok && nameable(rel) && s.peer.Access.Subscribe(s.namespaceOf(rel))
}

// nameable reports whether a path is short enough for a namespace. Peers that speak MoQ Transport
// must not see longer ones, which would end the session.
func nameable(path string) bool {
	bytes := len(path)
	if bytes > moqt.MaxFullName {
		bytes = len(strings.Join(moqt.SplitPath(path), ""))
	}
	return bytes <= moqt.MaxFullName && wire.PathFits(path)
}

// reader identifies the peer when it looks up routes.
func (s *Session) reader() moq.Reader {
	r := s.peer.Reader(s.peerSetup.Hop().V, s.allowed)
	r.Itself, r.Foreign, r.Publications = s.shares() && !s.foreign(), s.foreign(), s.routesTracks()
	return r
}

// findWithin is like find, but waits for the namespace to appear, at least briefly.
func (s *Session) findWithin(ctx context.Context, ns moqt.TrackNamespace, wait time.Duration) (*moq.Broadcast, string, error) {
	b, suffix, err := s.find(ctx, ns)
	if !errors.Is(err, moq.ErrUnroutable) {
		return b, suffix, err
	}
	waiting, cancel := context.WithTimeout(ctx, min(max(wait, shortRendezvous), longestRendezvous))
	defer cancel()
	path, _ := ns.Path()
	if s.peer.Access.Origin.Appears(waiting, s.peer.Path(path), s.reader()) {
		b, suffix, err = s.find(ctx, ns)
	}
	if errors.Is(err, moq.ErrUnroutable) {
		<-waiting.Done() // the time must not tell whether the namespace exists
		if wait > 0 {
			err = errUnpublished
		}
	}
	return b, suffix, err
}

// beginWithin accepts a subscription that lasts until ctx ends. One for some publishers of its track ends with those.
func (u *subscription) beginWithin(ctx context.Context) error {
	err := u.rendezvous(ctx)
	if relay := u.s.relayOf(u.m.Params); err == nil && relay != 0 && !u.v.Track().IsReplay() {
		u.s.peer.EndWithPublishers(ctx, u.v, relay, &u.out.departure)
		u.reportWithheld(ctx, relay)
	}
	return err
}

// rendezvous is begin, but until the peer's RENDEZVOUS_TIMEOUT it also waits for a track that the publishers of its
// namespace do not have yet. Those who do not send PUBLISH have to be asked again.
func (u *subscription) rendezvous(ctx context.Context) error {
	patience := &u.m.Params.RendezvousTimeout.V
	if *patience <= 0 {
		return u.begin(ctx)
	}
	deadline := time.Now().Add(min(*patience, longestRendezvous))
	for pause := shortRendezvous / 2; ; pause = min(2*pause, longestPause) {
		err := u.begin(ctx)
		if !errors.Is(err, moq.ErrNotFound) && !errors.Is(err, moq.ErrUnroutable) || reserved(u.m.Track.Namespace) {
			return err
		}
		if u.v != nil {
			u.v.Leave()
			<-u.v.Done()
			u.v = nil
		}
		u.s.awaitTrack(ctx, u.m.Track, min(pause, time.Until(deadline)))
		if *patience = time.Until(deadline); *patience <= 0 || ctx.Err() != nil {
			return errUnpublished
		}
	}
}

// longestPause is the longest time between two requests for a track that a subscription waits for.
const longestPause = time.Second

// awaitTrack waits until a track is published from now on, but no longer than wait.
func (s *Session) awaitTrack(ctx context.Context, track moqt.Track, wait time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if b, suffix, err := s.find(ctx, track.Namespace); err == nil {
		var watching atomic.Bool
		wanted := s.keyOf(track, b, suffix)
		defer b.WatchTracks(func(key moq.TrackKey) {
			if watching.Load() && key == wanted {
				cancel()
			}
		})()
		watching.Store(true)
	}
	<-ctx.Done()
}

// reserved reports whether the drafts keep a namespace for the session itself.
func reserved(ns moqt.TrackNamespace) bool {
	return len(ns) > 0 && (ns[0] == "." || ns[0] == ".session")
}

// shortRendezvous is how long a subscription waits by default. If a publisher and a viewer start
// together, either can be first.
const shortRendezvous = 250 * time.Millisecond

// longestRendezvous is how long a subscription can wait for its track at most.
const longestRendezvous = time.Minute

// find returns the broadcast for a namespace of the peer.
func (s *Session) find(ctx context.Context, ns moqt.TrackNamespace) (b *moq.Broadcast, suffix string, err error) {
	path, err := ns.Path()
	if err != nil || reserved(ns) {
		return nil, "", moq.ErrNotFound // no broadcast can have such a name, or the drafts reserve it
	}
	abs := s.peer.Path(path)
	switch {
	case !s.allowed(abs) || !s.peer.Access.Reads():
		return nil, "", moq.ErrUnroutable // the same as if it did not exist
	case s.peer.Leaving.Load():
		return nil, "", moq.ErrGoingAway
	}
	return s.peer.Find(ctx, abs, s.reader())
}

// keyOf returns the track that the peer reads when it asks for one, for whose namespace find has returned b and suffix.
func (s *Session) keyOf(track moqt.Track, b *moq.Broadcast, suffix string) moq.TrackKey {
	path, _ := track.Namespace.Path() // find has checked it
	return s.peer.Key(path, b, suffix, track.Name)
}

// pulling records that the peer pulls a namespace through us, if it is a relay. release ends that
// after some time, or when ctx ends.
func (s *Session) pulling(ctx context.Context, ns moqt.TrackNamespace) (release func(after time.Duration)) {
	path, err := ns.Path()
	abs := s.peer.Path(path)
	if err != nil || !s.allowed(abs) {
		return func(time.Duration) {}
	}
	return s.peer.Link.Pull(ctx, abs)
}
