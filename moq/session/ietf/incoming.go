package ietf

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// incoming is an incoming unidirectional stream.
type incoming struct {
	ingress.Reader
	stream core.ReceiveStream
	kind   moqt.UniStream
	group  uint64 // of its objects
}

// maxEarly is how many streams can arrive before the peer's SETUP and wait for it. Further ones are
// refused.
const maxEarly = 64

// awaitSetup waits for the stream with the peer's SETUP, and keeps others that arrive earlier.
func (s *Session) awaitSetup(ctx context.Context) error {
	for {
		stream, err := s.peer.Conn.AcceptUniStream(ctx)
		if err != nil {
			return fmt.Errorf("await setup: %w", err)
		}
		in := &incoming{Reader: ingress.NewReader(stream), stream: stream}
		err = s.identify(in)
		switch {
		case err == nil && in.kind == moqt.UniSetup:
			return s.takeSetup(in)
		case peering.IsViolation(err):
			return err
		case err != nil || len(s.early) == maxEarly:
			in.drop(s)
		default:
			s.early = append(s.early, in)
		}
	}
}

// takeSetup reads the peer's SETUP. The rest of the stream is for setupStream.
func (s *Session) takeSetup(in *incoming) error {
	r := bufio.NewReader(&in.Reader)
	setup, err := s.readSetup(r)
	if err != nil {
		return err
	}
	s.setupStream = &setupStream{in, r}
	return s.settle(setup)
}

// identify reads the type of a stream.
func (s *Session) identify(in *incoming) (err error) {
	for {
		kind, ok, err := moqt.ParseUniStream(in.Have, s.v)
		if err != nil {
			return undecodable(err)
		}
		if ok {
			in.kind = kind
			return nil
		}
		if err := in.More(); err != nil {
			return err
		}
	}
}

// header reads what a stream begins with after its type.
func header[T any](in *incoming, parse func([]byte, moqt.Version) (T, int, error), v moqt.Version) (T, error) {
	return ingress.Header(&in.Reader, func(b []byte, v moqt.Version) (T, int, error) {
		h, n, err := parse(b, v)
		if err != nil {
			err = undecodable(err)
		}
		return h, n, err
	}, v)
}

// drop refuses a stream.
func (in *incoming) drop(s *Session) {
	s.peer.Counters().StreamsRefused.Add(1)
	in.stream.Stop(s.streamCode(moqt.StreamCancelled))
	in.Release()
}

// setupStream is the stream with the peer's SETUP. It stays open for a GOAWAY.
type setupStream struct {
	in *incoming
	r  *bufio.Reader
}

// watch reads a GOAWAY, and ends the session when the stream ends.
func (f *setupStream) watch(s *Session) error {
	defer f.in.Release()
	for {
		t, body, err := moqt.ReadMessage(f.r, s.v, nil)
		if err != nil {
			if core.Ended(err) || s.peer.Conn.Context().Err() != nil {
				return nil
			}
			return peering.Violated("the setup stream ended: %w", err)
		}
		m, err := s.decode(s.d, t, body)
		if err != nil {
			return err
		}
		goaway, ok := m.(moqt.Goaway)
		if !ok {
			return unexpected(m)
		}
		if err := s.takeGoaway(goaway); err != nil {
			return err
		}
	}
}

// acceptUni accepts unidirectional streams.
func (s *Session) acceptUni(ctx context.Context) error {
	for _, in := range s.early {
		s.peer.Work.Run(func(context.Context) error { return s.takeUni(in) })
	}
	s.early = nil
	if s.setupStream != nil {
		s.peer.Work.Run(func(context.Context) error { return s.setupStream.watch(s) })
	}
	refuse := func(stream core.ReceiveStream) { stream.Stop(s.streamCode(moqt.StreamExcessiveLoad)) }
	return peering.Accept(ctx, &s.peer, s.peer.Conn.AcceptUniStream, refuse, func(stream core.ReceiveStream) {
		s.peer.Work.Run(func(context.Context) error {
			stream.SetReadDeadline(time.Now().Add(peering.HeaderTime))
			in := &incoming{Reader: ingress.NewReader(stream), stream: stream}
			err := s.identify(in)
			s.peer.HalfOpen.End()
			if peering.IsViolation(err) {
				return err
			}
			if peering.IsPing(err) {
				in.Release()
				return nil
			}
			if err != nil { // this affects only the stream
				in.drop(s)
				return nil
			}
			return s.takeUni(in)
		})
	})
}

// takeUni reads a stream to its end. It returns only errors that end the session.
func (s *Session) takeUni(in *incoming) error {
	defer in.Release()
	switch in.kind {
	case moqt.UniSubgroup:
		return s.takeSubgroup(in)
	case moqt.UniFetch:
		return s.takeFetched(in)
	case moqt.UniPadding:
		in.stream.SetReadDeadline(time.Time{})
		io.Copy(io.Discard, &in.Reader)
	case moqt.UniSetup:
		return peering.Violated("second setup")
	default:
		in.stream.Stop(s.streamCode(moqt.StreamCancelled))
	}
	return nil
}
