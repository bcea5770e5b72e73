package server

import (
	"context"
	"errors"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/recorded"
)

// openTimeline returns a recording in the timeline that a request names by its ID. If none is announced, it asks the archive.
func (s *Service) openTimeline(ctx context.Context, q message.Request) (*recorded.Recording, error) {
	open := func(_ context.Context, id string) (*recorded.Recording, error) {
		announced := q
		announced.Run = id
		return s.findRecording(announced)
	}
	find := func() (*recorded.Recording, error) {
		return recorded.InTimeline(ctx, q.TimelineID, s.host.AnnouncedRuns(q.Broadcast), open)
	}
	r, err := find()
	if !errors.Is(err, message.ErrNotFound) {
		return r, err
	}
	if err := s.host.Ready(); err != nil {
		return nil, errors.Join(message.ErrNoRelay, err)
	}
	if _, err := s.openRecording(ctx, q); err != nil {
		return nil, err
	}
	return find()
}
