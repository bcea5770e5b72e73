package ietf

import (
	"context"

	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// serveStatus answers TRACK_STATUS with the largest object of a track.
func (s *Session) serveStatus(ctx context.Context, x exchange, m moqt.TrackStatus) error {
	defer s.peer.Pending.Add()()
	asked, leave := s.followRequest(ctx, x, unexpected)
	defer leave()
	ok, err := s.status(asked, m)
	if err != nil {
		s.decline(x, moqt.ForTrackStatus, err)
		return nil
	}
	ok.RequestID = x.id()
	if x.send(ok) != nil {
		x.cancel()
		return nil
	}
	x.finish()
	return nil
}

func (s *Session) status(ctx context.Context, m moqt.TrackStatus) (ok moqt.RequestOK, err error) {
	b, suffix, err := s.find(ctx, m.Track.Namespace)
	if err != nil {
		return ok, err
	}
	t, err := b.Hold(s.keyOf(m.Track, b, suffix))
	if err != nil {
		return ok, err
	}
	defer t.Drop()
	info, err := s.infoOf(ctx, t)
	if err != nil {
		return ok, err
	}
	ok = moqt.RequestOK{For: moqt.ForTrackStatus, Properties: s.describe(t, info, m.Params)}
	ok.Params.Largest = s.shown(s.placeOf(t))
	return ok, nil
}
