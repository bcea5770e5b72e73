package moqlite

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// offerLegacy is the client's side of the version negotiation of 01 and 02.
func (s *Session) offerLegacy(ctx context.Context) error {
	stream, err := s.peer.Conn.OpenStream(ctx)
	if err != nil {
		return fmt.Errorf("open setup stream: %w", err)
	}
	var offer lite.ClientSetup
	for _, v := range s.peer.Config.Legacy {
		offer.Versions = append(offer.Versions, v.Code())
	}
	if s.peer.Config.Setup.Path != "" {
		offer.Parameters = append(offer.Parameters, lite.Parameter{ID: lite.ParamPath, Bytes: []byte(s.peer.Config.Setup.Path)})
	}
	if _, err := stream.Write(offer.Append(nil)); err != nil {
		return fmt.Errorf("send setup: %w", err)
	}
	answer, err := lite.ReadServerSetup(wire.Unbuffered(stream))
	if err != nil {
		return fmt.Errorf("read setup: %w", err)
	}
	return s.settleLegacy(stream, answer.Version)
}

// answerLegacy is the server's side.
func (s *Session) answerLegacy(ctx context.Context) error {
	stream, err := s.peer.Conn.AcceptStream(ctx)
	if err != nil {
		return fmt.Errorf("await setup: %w", err)
	}
	offer, err := lite.ReadClientSetup(wire.Unbuffered(stream))
	if err != nil {
		return peering.Violated("read setup: %w", err)
	}
	for _, p := range offer.Parameters {
		if p.ID == lite.ParamPath {
			s.peerSetup.Path = string(p.Bytes)
		}
	}
	for _, code := range offer.Versions {
		if slices.ContainsFunc(s.peer.Config.Legacy, func(v lite.Version) bool { return v.Code() == code }) {
			if _, err := stream.Write(lite.ServerSetup{Version: code}.Append(nil)); err != nil {
				return fmt.Errorf("send setup: %w", err)
			}
			return s.settleLegacy(stream, code)
		}
	}
	return &peering.Violation{Code: core.CodeVersion, Err: fmt.Errorf("no common version among %#x", offer.Versions)}
}

func (s *Session) settleLegacy(stream core.Stream, code uint64) error {
	for _, v := range s.peer.Config.Legacy {
		if v.Code() == code {
			s.v, s.legacy = v, stream
			s.setPeer(s.peerSetup, setupExtensions{})
			return nil
		}
	}
	return &peering.Violation{Code: core.CodeVersion, Err: fmt.Errorf("version %#x was not offered", code)}
}

// watchLegacy ends the session with the SETUP stream, and ignores SESSION_INFO.
func (s *Session) watchLegacy(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { s.legacy.Stop(core.StreamCancelled) })()
	_, err := io.Copy(io.Discard, s.legacy)
	if err == nil || ctx.Err() != nil {
		s.peer.Conn.Close(core.CodeNoError, "")
		return nil
	}
	return fmt.Errorf("session stream: %w", err)
}
