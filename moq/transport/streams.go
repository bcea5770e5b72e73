package transport

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// streamCodes is how stream codes are encoded on raw QUIC.
type streamCodes uint8

const (
	mappedCodes streamCodes = iota // in the range of WebTransport
	plainCodes                     // unchanged
)

// codesOf returns the encoding for an ALPN.
func codesOf(alpn string) streamCodes {
	if strings.HasPrefix(alpn, "moqt-") || alpn == moqt.Draft14.ALPN() {
		return plainCodes
	}
	return mappedCodes
}

func (c streamCodes) quic(code core.StreamCode) quic.StreamErrorCode {
	if c == plainCodes {
		return quic.StreamErrorCode(code)
	}
	return quic.StreamErrorCode(wire.MapStreamCode(uint32(code)))
}

func (c streamCodes) moq(code quic.StreamErrorCode) (core.StreamCode, bool) {
	if c == plainCodes {
		return core.StreamCode(code), code <= math.MaxUint32
	}
	n, ok := wire.UnmapStreamCode(uint64(code))
	return core.StreamCode(n), ok
}

// error translates the end of a stream.
func (c streamCodes) error(err error) error {
	if err == nil || err == io.EOF {
		return err
	}
	var q *quic.StreamError
	if errors.As(err, &q) {
		code, ok := c.moq(q.ErrorCode)
		return &core.StreamError{Code: code, Coded: ok, Remote: q.Remote}
	}
	return closeError(err)
}

// sendStream is the sending half of a QUIC stream. Our unidirectional streams on WebTransport begin
// with a header, which stays in head to share a packet with the first data. If the peer supports
// it, a reset still delivers the header, which tells whose stream was reset.
type sendStream struct {
	s     *quic.SendStream
	head  []byte
	codes streamCodes
}

func (s *sendStream) Write(p []byte) (int, error) {
	if len(s.head) > 0 {
		if _, err := s.s.Write(s.head); err != nil {
			return 0, s.codes.error(err)
		}
		s.headerSent()
	}
	n, err := s.s.Write(p)
	return n, s.codes.error(err)
}

// headerSent is called when the header is being sent.
func (s *sendStream) headerSent() {
	s.s.SetReliableBoundary()
	s.head = nil
}

// KeepWritten makes a reset deliver what has been written so far, if the peer supports RESET_STREAM_AT.
func (s *sendStream) KeepWritten() { s.s.SetReliableBoundary() }

func (s *sendStream) TryWrite(p []byte) error {
	if len(s.head) > 0 {
		if err := s.s.TryWriteAll(s.head); err != nil {
			return s.codes.tryError(err)
		}
		s.headerSent()
	}
	return s.codes.tryError(s.s.TryWriteAll(p))
}

// sharing is implemented by the streams of the quic-go that build/quic makes.
type sharing interface {
	TryWriteShared(p []byte, sent func()) error
}

// TryWriteShared queues p without copying it; p must not change any more. sent is called when the
// last byte is in a packet or the peer has stopped the stream, and must not use the stream. It
// returns false if this is not possible now, or at all.
func (s *sendStream) TryWriteShared(p []byte, sent func()) bool {
	q, ok := any(s.s).(sharing)
	if ok && len(s.head) > 0 { // nothing may be queued before shared data, so a reset can take this header with it
		p = slices.Concat(s.head, p)
	}
	if !ok || q.TryWriteShared(p, sent) != nil {
		return false
	}
	s.head = nil
	return true
}

// SetFlow assigns the stream to a flow, before its first write. Flows share the connection equally, and the stream's
// urgency counts only within its flow. Unmodified quic-go has no flows.
func (s *sendStream) SetFlow(id uint64) {
	if q, ok := any(s.s).(interface{ SetFlow(id uint64) }); ok {
		q.SetFlow(id)
	}
}

func (c streamCodes) tryError(err error) error {
	if errors.Is(err, quic.ErrWouldBlock) {
		return core.ErrNoCredit
	}
	return c.error(err)
}

func (s *sendStream) Close() error {
	if len(s.head) > 0 {
		if _, err := s.Write(nil); err != nil {
			return err
		}
	}
	return s.s.Close()
}

func (s *sendStream) Reset(code core.StreamCode) { s.s.CancelWrite(s.codes.quic(code)) }
func (s *sendStream) SetPriority(urgency int8)   { s.s.SetPriority(urgency, true) }

// receiveStream is the receiving half of a QUIC stream.
type receiveStream struct {
	s     *quic.ReceiveStream
	codes streamCodes
}

func (s receiveStream) Read(p []byte) (int, error) {
	n, err := s.s.Read(p)
	return n, s.codes.error(err)
}

func (s receiveStream) Stop(code core.StreamCode)         { s.s.CancelRead(s.codes.quic(code)) }
func (s receiveStream) SetReadDeadline(t time.Time) error { return s.s.SetReadDeadline(t) }

// bidiStream is a bidirectional QUIC stream.
type bidiStream struct {
	s     *quic.Stream
	codes streamCodes
}

func (s bidiStream) Read(p []byte) (int, error) {
	n, err := s.s.Read(p)
	return n, s.codes.error(err)
}

func (s bidiStream) Write(p []byte) (int, error) {
	n, err := s.s.Write(p)
	return n, s.codes.error(err)
}

func (s bidiStream) TryWrite(p []byte) error           { return s.codes.tryError(s.s.TryWriteAll(p)) }
func (s bidiStream) Close() error                      { return s.s.Close() }
func (s bidiStream) Reset(code core.StreamCode)        { s.s.CancelWrite(s.codes.quic(code)) }
func (s bidiStream) Stop(code core.StreamCode)         { s.s.CancelRead(s.codes.quic(code)) }
func (s bidiStream) SetPriority(urgency int8)          { s.s.SetPriority(urgency, true) }
func (s bidiStream) SetReadDeadline(t time.Time) error { return s.s.SetReadDeadline(t) }
func (s bidiStream) Context() context.Context          { return s.s.Context() }
