package ietf

import (
	"context"
	"errors"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// errWithheld refuses a request of a foreign relay for which [moq.Broadcast.Withholds] holds.
var errWithheld = errors.New("not passed on to another relay without a hop id, since both offer the track")

// explainWithheld returns errWithheld in place of err if that may be why a track was not found, and reports it.
func (s *Session) explainWithheld(track moqt.Track, err error) error {
	missing := errors.Is(err, moq.ErrNotFound) || errors.Is(err, moq.ErrUnroutable) || errors.Is(err, errUnpublished)
	path, invalid := track.Namespace.Path()
	if !s.foreign() || !missing || errors.Is(err, moq.ErrRestarted) || invalid != nil || !s.peer.Access.Reads() {
		return err
	}
	b, suffix, unknown := s.peer.Access.Origin.Find(s.peer.Path(path), s.reader())
	if unknown != nil || !b.Withholds(moq.TrackKey{Suffix: suffix, Name: track.Name}, route.AllBut(s.foreignID)) {
		return err
	}
	s.peer.Withheld(s.peer.Path(path))
	return errWithheld
}

// reportWithheld reports an accepted subscription of a foreign relay once it is withheld from another, unless ctx ends
// first.
func (u *subscription) reportWithheld(ctx context.Context, relay uint64) {
	s, t := u.s, u.v.Track()
	if !s.foreign() {
		return
	}
	path, _ := u.m.Track.Namespace.Path() // begin has checked it
	s.peer.Work.Go(func() {
		if t.AwaitWithheld(ctx, relay) {
			s.peer.Withheld(s.peer.Path(path))
		}
	})
}
