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

// runReplay is run for several groups of a replay. It fetches those that are not here, a few ahead.
func (p *fetchReply) runReplay(ctx context.Context, ready func() error) error {
	cursor, last := rewind.Forward(p.t, p.span.from.Group, 255-p.priority), p.span.to.Group
	if p.backward {
		cursor, last = rewind.Backward(p.t, p.span.to.Group, 255-p.priority), p.span.from.Group
	}
	defer cursor.Close()
	for {
		f, err := cursor.Next(ctx, last)
		switch {
		case f != nil:
			err = p.sendFetched(ctx, f, ready)
		case err == nil && p.stream == nil:
			return errRange
		case err == nil:
			return p.stream.Close()
		}
		if err != nil {
			p.abandon()
			return err
		}
	}
}

// sendFetched sends what is wanted of a whole group, and closes it.
func (p *fetchReply) sendFetched(ctx context.Context, f *moq.Fetched, ready func() error) error {
	f, err := rewind.From(ctx, p.t, f, p.first(f.Sequence()), 255-p.priority)
	if err != nil {
		return err
	}
	defer f.Close()
	if p.stream == nil {
		if err := p.begin(ctx, ready); err != nil {
			return err
		}
	}
	defer context.AfterFunc(ctx, p.abandon)()
	return p.copy(ctx, f.Sequence(), frames{f})
}
