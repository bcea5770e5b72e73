package ietf

import (
	"bufio"
	"context"
	"fmt"
	"slices"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// implementation is our name in setups.
const implementation = "moqmesh"

// Handshake exchanges setups in the draft that the transport negotiated. It ignores cfg.Version and
// cfg.Legacy, and of cfg.Setup it uses the path, the hop id, the cost and Metrics. The caller limits the
// time with ctx. It closes conn if it fails.
func Handshake(ctx context.Context, conn core.Conn, v moqt.Version, cfg core.Config) (*Session, error) {
	s := &Session{v: v, d: moqt.Dialect{Version: v}, foreignID: route.ForeignID(core.RandomID())}
	s.peer.Init(conn, sendConn{conn, egress.HolderOf(conn), s}, cfg)
	if err := s.peer.Establish(ctx, s.handshake); err != nil {
		return nil, err
	}
	if cfg.OnOpen != nil {
		cfg.OnOpen(s.presentToken)
	}
	return s, nil
}

// setup returns our SETUP.
func (s *Session) setup() moqt.Setup {
	m := moqt.Setup{
		Server: s.peer.Config.Server, Implementation: implementation,
		MaxRequestID: allRequests, Solicit: moqt.Some(true), Hidden: true, Metrics: s.peer.Config.Setup.Metrics,
		HopID: moqt.Some(s.peer.Config.Setup.Hop), RelayHops: moqt.Some(s.peer.Config.Setup.Hop),
	}
	if s.v == moqt.Draft14 {
		m.Versions = []uint64{s.v.Code()}
	}
	m.NoneFirst = s.v == moqt.Draft18 // mengelbart/moqtransport accepts nothing else
	if s.peer.Config.Server {
		return m
	}
	m.Path = s.peer.Config.Setup.Path
	if s.peer.Config.Setup.Cost.OK {
		m.RelayCost = moqt.Some(s.peer.Config.Setup.Cost.V)
	}
	return m
}

// handshake exchanges setups on the streams that the draft uses.
func (s *Session) handshake(ctx context.Context) error {
	if s.v.HasControlStream() {
		return s.settleControl(ctx)
	}
	return s.settleStreams(ctx)
}

// settle applies the peer's SETUP.
func (s *Session) settle(peer moqt.Setup) error {
	switch {
	case !s.peer.Config.Server && (peer.Path != "" || peer.Authority != ""):
		return violation(moqt.CloseInvalidPath, "setup of a server names a path")
	case s.peer.Config.Located && peer.Path != "":
		return violation(moqt.CloseInvalidPath, "setup names a path beside that of the URL")
	case s.peer.Config.Located && peer.Authority != "":
		return violation(moqt.CloseInvalidAuthority, "setup names a host beside that of the URL")
	case s.v == moqt.Draft14 && !slices.Contains(peer.Versions, s.v.Code()):
		return violation(moqt.CloseVersionNegotiation, "no common version among %#x", peer.Versions)
	}
	if err := checkSetupTokens(peer.Tokens); err != nil {
		return err
	}
	s.peerSetup, s.d = peer, moqt.Settle(s.v, s.setup(), peer)
	s.peer.WideHops = s.v.HasCluster()
	if !s.v.HasCluster() {
		s.d.Cluster = peer.HopID.OK // only borrowOptions sets that
	}
	s.peer.Link.Change(func(l *route.Link) {
		if hop := peer.Hop(); hop.V != 0 {
			l.ID = hop.V
		}
		l.Declared = route.Price{Cost: peer.RelayCost.V, Set: peer.RelayCost.OK}
	})
	return nil
}

// readSetup reads the SETUP at the start of a stream.
func (s *Session) readSetup(r *bufio.Reader) (moqt.Setup, error) {
	t, body, err := moqt.ReadMessage(r, s.v, nil)
	if err != nil {
		return moqt.Setup{}, fmt.Errorf("read setup: %w", err)
	}
	s.peer.Counters().Control.Received[core.ClassSession].Add(uint64(len(body) + 3))
	m, err := moqt.Decode(t, body, moqt.Dialect{Version: s.v})
	if err != nil {
		return moqt.Setup{}, undecodable(err)
	}
	setup, ok := m.(moqt.Setup)
	if !ok || s.v.HasControlStream() && setup.Server == s.peer.Config.Server {
		return setup, peering.Violated("the session begins with %s and not with a setup", t.Name(s.v))
	}
	_, options := splitOptions(body, s.v, setup.Server)
	if s.v.HasCluster() {
		s.takeRelayOptions(options)
	} else {
		err = s.borrowOptions(&setup, options)
	}
	return setup, err
}
