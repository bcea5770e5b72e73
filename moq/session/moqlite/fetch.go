package moqlite

import (
	"context"
	"io"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// serveFetch answers FETCH with the frames of one group.
func (s *Session) serveFetch(ctx context.Context, q *request) {
	m, err := lite.DecodeFetch(q.body, s.v)
	if err != nil {
		s.refuse(q, err)
		return
	}
	defer s.peer.Pending.Add()()
	ctx, leave := s.untilClosed(ctx, q)
	defer leave()
	s.peer.Counters().Egress.Fetches.Add(1)
	if err := s.fetchTo(ctx, q, m); err != nil {
		q.reject(err)
		return
	}
	q.Close()
}

func (s *Session) fetchTo(ctx context.Context, q *request, m lite.Fetch) error {
	t, err := s.hold(ctx, m.Broadcast, m.Track)
	if err != nil {
		return err
	}
	defer t.Drop()
	if t.Withholds(m.Group, s.peer.Access.Since(t.Key().Name)) {
		return moq.ErrNotFound
	}
	defer s.peer.Reading(m.Broadcast, func() { q.reject(moq.ErrUnroutable) })()
	if q.objects && !t.IsReplay() {
		return s.fetchObjects(ctx, q, t, m)
	}
	f, err := s.fetch(ctx, t, m)
	if err != nil {
		return err
	}
	defer f.Close()
	if q.neighbours {
		if unused, err := s.tellNeighbours(ctx, q, t, f); unused || err != nil {
			return err
		}
	}
	if t.IsReplay() {
		return s.copyFrames(ctx, s.peer.Sender.Yielding(ctx, q.Stream), f, m)
	}
	return s.copyFrames(ctx, q, f, m)
}

// fetch finds the group or starts to pull it. If the origin is too old for that, it waits as long
// as for any answer.
func (s *Session) fetch(ctx context.Context, t *moq.Track, m lite.Fetch) (*moq.Fetched, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, s.peer.Limits.Request, moq.ErrTimeout)
	defer cancel()
	_, err := t.Info(ctx)
	var f *moq.Fetched
	if err == nil {
		f, err = t.Fetch(ctx, m.Group, m.FrameStart, m.Priority)
	}
	if err != nil && ctx.Err() != nil {
		s.peer.CountTimeout(err)
	}
	return f, err
}

// copyFrames writes frames as they arrive, up to the last one requested.
func (s *Session) copyFrames(ctx context.Context, w io.Writer, f *moq.Fetched, m lite.Fetch) error {
	last := uint64(moq.MaxFrames)
	if m.FrameEnd.OK {
		last = m.FrameEnd.V
	}
	var b []byte
	for {
		p, state, ok, err := f.Next()
		switch {
		case err != nil:
			return err
		case !ok && state == moq.Done:
			if b = s.appendGroupEnd(b[:0], &f.GroupReader); len(b) > 0 {
				_, err = w.Write(b)
			}
			return err
		case !ok:
			if err := f.Wait(ctx); err != nil {
				return err
			}
			continue
		case uint64(p.Index) > last:
			return nil
		}
		b = b[:0]
		if p.Start {
			b = lite.AppendFrameHeader(b, s.v, int64(p.Timestamp)-int64(p.Previous), p.Size)
		}
		b = append(b, p.Payload...)
		s.peer.Sent(m.Broadcast, len(p.Payload))
		if _, err := w.Write(b); err != nil {
			return err
		}
	}
}
