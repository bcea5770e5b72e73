package ietf

import (
	"context"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/internal/rewind"
)

// hold opens a track until drop is called. If it is a replay's and the request depends on its largest object, hold waits until
// that is known: a relay that nobody reads the track from does not know it.
func (s *Session) hold(ctx context.Context, b *moq.Broadcast, key moq.TrackKey, largest bool) (t *moq.Track, drop func(), err error) {
	if !largest || !b.IsReplay() {
		if t, err = b.Hold(key); err != nil {
			return nil, nil, err
		}
		return t, t.Drop, nil
	}
	feed, err := rewind.Follow(b, key, moq.SubscribeOptions{})
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, s.peer.Limits.Request, moq.ErrTimeout)
	defer cancel()
	if _, _, err := feed.Await(ctx, 0); err != nil {
		feed.Close()
		return nil, nil, err
	}
	return feed.Track(), feed.Close, nil
}

// sendReplay sends several groups of a replay. It fetches those that are not here, a few ahead.
func (p *fetchReply) sendReplay(ctx context.Context, t *moq.Track) error {
	r := p.fetch.Request
	cursor, last := rewind.Forward(t, r.From.Group, r.Priority), r.To.Group
	if r.Backward {
		cursor, last = rewind.Backward(t, r.To.Group, r.Priority), r.From.Group
	}
	defer cursor.Close()
	return p.fetch.ServeFrames(ctx, t, func() (*moq.Fetched, error) {
		f, err := cursor.Next(ctx, last)
		if f == nil {
			return nil, err
		}
		return rewind.From(ctx, t, f, r.Within(f.Sequence(), f.Sequence()).From.ID, r.Priority)
	})
}
