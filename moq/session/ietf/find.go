package ietf

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// allowed reports whether the peer may see an absolute path.
func (s *Session) allowed(path string) bool {
	rel, ok := wire.TrimPathPrefix(path, s.peer.Access.Root)
	return ok && nameable(rel) && s.peer.Access.Subscribe(rel)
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
func (s *Session) reader() moq.Reader { return s.peer.Reader(s.peerSetup.Hop().V, s.allowed) }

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

// shortRendezvous is how long a subscription waits by default. If a publisher and a viewer start
// together, either can be first.
const shortRendezvous = 250 * time.Millisecond

// longestRendezvous is how long a subscription can wait for its track at most.
const longestRendezvous = time.Minute

// find returns the broadcast for a namespace of the peer.
func (s *Session) find(ctx context.Context, ns moqt.TrackNamespace) (b *moq.Broadcast, suffix string, err error) {
	path, err := ns.Path()
	if err != nil || len(ns) > 0 && (ns[0] == "." || ns[0] == ".session") {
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
