package ietf

import (
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// sendConn is the connection for the sender of groups, which uses the stream codes of moq-lite.
type sendConn struct {
	core.Conn
	egress.Holder
	s *Session
}

func (c sendConn) OpenUniStream() (core.SendStream, error) {
	stream, err := c.Conn.OpenUniStream()
	if err != nil {
		return nil, err
	}
	if c.s.quirks().unfinished {
		return endless{stream}, nil
	}
	return sendStream{stream, c.s}, nil
}

type sendStream struct {
	core.SendStream
	s *Session
}

// liteCodes translates these codes.
var liteCodes = map[core.StreamCode]moqt.StreamCode{
	core.StreamInternal:        moqt.StreamInternalError,
	core.StreamCancelled:       moqt.StreamCancelled,
	core.StreamDeliveryTimeout: moqt.StreamDeliveryTimeout,
	core.StreamSessionClosed:   moqt.StreamSessionClosed,
	core.StreamGoingAway:       moqt.StreamGoingAway,
	core.StreamTooFarBehind:    moqt.StreamTooFarBehind,
	core.StreamMalformed:       moqt.StreamMalformedTrack,
	core.StreamExpired:         moqt.StreamDeliveryTimeout,
	core.StreamEvicted:         moqt.StreamDeliveryTimeout,
}

func (s sendStream) Reset(code core.StreamCode) {
	s.SendStream.Reset(s.s.streamCode(liteCodes[code]))
}

// TryWriteShared implements [egress.Sharing].
func (s sendStream) TryWriteShared(p []byte, sent func()) bool {
	sharing, ok := s.SendStream.(egress.Sharing)
	return ok && sharing.TryWriteShared(p, sent)
}

// KeepWritten passes on the call of [egress.KeepWritten].
func (s sendStream) KeepWritten() { egress.KeepWritten(s.SendStream) }

// SetFlow passes on the call of [egress.SetFlow].
func (s sendStream) SetFlow(id uint64) { egress.SetFlow(s.SendStream, id) }

// endless is a stream that is never closed, for a peer that fails if it is. The peer receives as
// many groups as it allows streams.
type endless struct{ core.SendStream }

func (endless) Close() error          { return nil }
func (endless) Reset(core.StreamCode) {}

// endlessRequest is the same for a request. If we have given it up, further data from the peer is
// refused.
type endlessRequest struct{ core.Stream }

func (endlessRequest) Close() error          { return nil }
func (endlessRequest) Reset(core.StreamCode) {}
