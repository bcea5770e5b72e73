package moqlite

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// Handshake sends our SETUP and, on the server, waits for the client's. The caller limits the time
// with ctx. It closes conn if it fails.
func Handshake(ctx context.Context, conn core.Conn, cfg core.Config) (*Session, error) {
	s := &Session{
		v: cfg.Version, setupc: make(chan struct{}),
		subscribed: make(map[uint64]*pull), served: make(map[uint64]struct{}),
	}
	if s.v >= lite.V07 { // it is for clients, and has none of our extensions for links
		cfg.Setup.Metrics, cfg.Setup.Objects, cfg.Setup.Details, cfg.Tracks, cfg.Ranges = false, false, false, false, false
		s.announceStream, s.awaited = make(chan io.Reader, 1), make(map[uint64]*awaitedGroup)
	}
	s.peer.Init(conn, conn, cfg)
	s.peer.WideHops = s.v >= lite.V07
	if err := s.peer.Establish(ctx, s.handshake); err != nil {
		return nil, err
	}
	if cfg.OnOpen != nil {
		cfg.OnOpen(s.presentToken)
	}
	return s, nil
}

func (s *Session) handshake(ctx context.Context) error {
	switch {
	case s.v == 0 && s.peer.Config.Server:
		return s.answerLegacy(ctx)
	case s.v == 0:
		return s.offerLegacy(ctx)
	case !s.v.HasSetup():
		s.setPeer(lite.Setup{}, setupExtensions{})
		return nil
	}
	if err := s.sendSetup(); err != nil {
		return fmt.Errorf("send setup: %w", err)
	}
	if !s.peer.Config.Server {
		return nil
	}
	return s.awaitSetup(ctx)
}

func (s *Session) setPeer(p lite.Setup, x setupExtensions) (first bool) {
	s.setupOnce.Do(func() {
		s.peerSetup, s.peerExtensions = p, x
		close(s.setupc)
		first = true
	})
	return first
}

func (s *Session) sendSetup() error {
	stream, err := s.peer.Conn.OpenUniStream()
	if err != nil {
		return err
	}
	extensions := setupExtensions{renews: s.peer.Config.Authority != nil && s.v < lite.V07, requiredPath: s.peer.Config.RequiredPath}
	extensions.tracks, extensions.ranges = s.peer.Config.Tracks, s.peer.Config.Ranges
	extensions.skips, extensions.dates = s.peer.Config.Setup.Objects, s.peer.Config.Setup.Objects
	extensions.neighbours = s.peer.Config.Setup.Details
	setup := extensions.addTo(s.peer.Config.Setup.Append(nil, s.v), s.v)
	b := append(lite.StreamSetup.Append(nil, s.v), setup...)
	s.peer.CountSent(core.ClassSession, len(b))
	stream.SetPriority(peering.ControlUrgency)
	if _, err := stream.Write(b); err != nil {
		return err
	}
	closeAfterMessage(stream)
	return nil
}

// closeAfterMessage ends a stream that carries a single message. The peer may have read the message and sent
// STOP_SENDING already, as moq-net does. quic-go's Close then fails, although nothing is wrong.
func closeAfterMessage(stream core.SendStream) { _ = stream.Close() }

// awaitSetup waits for the client's SETUP. It stops group streams until then.
func (s *Session) awaitSetup(ctx context.Context) error {
	for {
		stream, err := s.peer.Conn.AcceptUniStream(ctx)
		if err != nil {
			return fmt.Errorf("await setup: %w", err)
		}
		if got, err := s.readSetup(stream); got || err != nil {
			return err
		}
	}
}

// readSetup reads a unidirectional stream that may have the peer's SETUP.
func (s *Session) readSetup(stream core.ReceiveStream) (got bool, err error) {
	r := bufio.NewReaderSize(stream, 512)
	t, err := s.v.Encoding().ReadVarint(r)
	if err == nil && lite.UniStream(t) == lite07.StreamAnnounce && s.v >= lite.V07 {
		return false, s.takeAnnounceStream(r)
	}
	if err != nil || lite.UniStream(t) != lite.StreamSetup {
		stream.Stop(core.StreamCancelled)
		s.peer.Counters().StreamsRefused.Add(1)
		return false, nil
	}
	return true, s.takeSetup(r)
}

// takeSetup reads the body of a SETUP. A second or malformed one ends the session.
func (s *Session) takeSetup(r *bufio.Reader) error {
	body, err := wire.ReadMessage(r, s.v.Encoding(), lite.MaxSetup, nil)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		s.peer.CountTimeout(err)
		return fmt.Errorf("read setup: %w", err)
	}
	if err != nil {
		return peering.Violated("read setup: %w", err)
	}
	s.peer.Counters().Control.Received[core.ClassSession].Add(uint64(len(body) + 2))
	setup, err := lite.DecodeSetup(body, s.v)
	if err != nil {
		return peering.Violated("%w", err)
	}
	if !s.peer.Config.Server && (setup.Path != "" || setup.Role != lite.RoleBoth || setup.Token != "") {
		return peering.Violated("setup of a server names a path, role or token")
	}
	if !s.setPeer(setup, extensionsOf(body, s.v)) {
		return peering.Violated("second setup")
	}
	return nil
}
