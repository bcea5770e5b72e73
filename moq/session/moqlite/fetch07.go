package moqlite

import (
	"bufio"
	"context"
	"errors"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// awaitedGroup is one of our fetches on moq-lite-07: a subscription to one group, which comes on a stream of its own.
type awaitedGroup struct {
	header  lite.GroupHeader // that its stream must have
	arrived chan *ingest     // gets that stream
	over    chan struct{}    // closed when the fetch has ended
}

// fetch07 is fetch on 07. It asks for the track's info beside the group, since that says how frames are encoded.
func (u *upstream) fetch07(ctx context.Context, key moq.TrackKey, g *moq.GroupWriter, frame uint64, priority uint8) error {
	s, n := u.s, g.Sequence()
	f, forget := s.awaitGroup(n, frame)
	defer forget()
	m := lite07.Subscribe{ID: f.header.Subscribe, Track: u.track07(key), Ranges: []lite07.Range{{
		Priority: priority,
		Start:    lite07.Anchor{Kind: lite07.AtPosition, At: n, Frame: frame}, End: lite07.Anchor{Kind: lite07.AtPosition, At: n + 1},
	}}}
	stream, err := s.request(ctx, lite.StreamSubscribe, core.ClassFetch, m.Append)
	if err != nil {
		return err
	}
	defer stream.Stop(core.StreamCancelled)
	closeAfterMessage(stream)
	s.peer.Counters().Ingress.Fetches.Add(1)
	absent := make(chan error, 1)
	s.peer.Work.Go(func() {
		if err := readAbsence(bufio.NewReaderSize(countReads{stream, s, core.ClassFetch}, 64), n); !errors.Is(err, io.EOF) {
			absent <- err
		}
	})
	waiting, cancel := context.WithTimeoutCause(ctx, s.peer.Limits.Request, moq.ErrTimeout)
	defer cancel()
	format, err := u.askFormat(waiting, key)
	if err != nil {
		return err
	}
	select {
	case in := <-f.arrived:
		defer context.AfterFunc(ctx, func() { in.stream.Stop(core.StreamCancelled) })()
		in.watchdog, in.broadcast = u.watchdog, m.Broadcast
		if _, err = in.frames(newParser07(g, f.header, format)); err != nil {
			in.stream.Stop(egress.StreamCode(err))
		}
		return err
	case err := <-absent:
		return err
	case <-waiting.Done():
		return context.Cause(waiting)
	}
}

// awaitGroup assigns the next subscribe id to a fetch.
func (s *Session) awaitGroup(sequence, frame uint64) (f *awaitedGroup, forget func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f = &awaitedGroup{lite.GroupHeader{Subscribe: s.nextID, Sequence: sequence, FrameStart: frame}, make(chan *ingest), make(chan struct{})}
	s.nextID++
	s.awaited[f.header.Subscribe] = f
	s.peer.Streams.Subscribed(len(s.subscribed) + len(s.awaited))
	return f, func() {
		close(f.over)
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.awaited, f.header.Subscribe)
	}
}

// lend lets a fetch read a group stream, and returns false if none waits for it.
func (in *ingest) lend(h lite.GroupHeader) bool {
	in.s.mu.Lock()
	f := in.s.awaited[h.Subscribe]
	in.s.mu.Unlock()
	if f == nil || f.header != h {
		return false
	}
	in.s.peer.HalfOpen.End()
	_ = in.stream.SetReadDeadline(time.Time{}) // if the stream is gone, the next read says so
	select {
	case f.arrived <- in:
		<-f.over
	case <-f.over:
		in.stream.Stop(core.StreamCancelled)
	}
	return true
}

// readAbsence reads the answers to a fetch. It returns [moq.ErrNotFound] if they say that the group does not come, and io.EOF if they end
// without that.
func readAbsence(r *bufio.Reader, sequence uint64) error {
	for {
		m, err := lite07.ReadAnswer(r)
		if err != nil {
			return err
		}
		var absent bool
		switch m := m.(type) {
		case lite07.SubscribeStart:
			absent = m.Start != lite.Some(sequence)
		case lite07.SubscribeEnd:
			absent = m.Group <= sequence
		case lite07.Unsent:
			absent = m.Start <= sequence && sequence < m.End
		}
		if absent {
			return moq.ErrNotFound
		}
	}
}
