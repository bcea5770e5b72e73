package quic

import (
	"context"
	"time"

	"github.com/quic-go/quic-go/internal/handshake"
	"github.com/quic-go/quic-go/internal/monotime"
	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/udp"
	"github.com/quic-go/quic-go/internal/wire"
)

// maxRefusalReason keeps a refusal far smaller than the Initial packet that it answers.
const maxRefusalReason = 64

// sameFlight is the time within which two Initial packets belong to one ClientHello, and need only one answer.
const sameFlight = 10 * time.Millisecond

// refusals lets an error of Transport.ConnContext give the reason phrase of CONNECTION_REFUSED, with a method
// RefusalReason() string. It belongs to the goroutine of its server.
type refusals struct {
	watching bool
	write    udp.WriteFunc // nil if the socket cannot send without waiting
	reason   string        // of the error that ConnContext has just returned

	last   protocol.ConnectionID // of the last client that was refused
	lastAt monotime.Time
}

// watchRefusals is called before ConnContext is.
func (s *baseServer) watchRefusals() {
	begin := s.connContext
	if s.refusals.watching || begin == nil {
		return
	}
	s.refusals.watching = true
	s.connContext = func(ctx context.Context, info *ClientInfo) (context.Context, error) {
		ctx, err := begin(ctx, info)
		if e, ok := err.(interface{ RefusalReason() string }); ok {
			s.refusals.reason = e.RefusalReason()
		}
		return ctx, err
	}
	s.refusals.write = udp.WriteNoWait(s.conn)
}

// refuseWithReason answers an Initial packet with CONNECTION_CLOSE (RFC 9000 §10.2.3), and releases it. It returns
// false if there is no reason, or the socket is full. quic-go's own refusals pass a queue of four, which drops most of
// a burst.
func (s *baseServer) refuseWithReason(p receivedPacket, hdr *wire.Header) bool {
	reason := s.refusals.reason
	s.refusals.reason = ""
	if reason == "" || len(reason) > maxRefusalReason || s.refusals.write == nil {
		return false
	}
	if hdr.DestConnectionID != s.refusals.last || p.rcvTime.Sub(s.refusals.lastAt) > sameFlight {
		if s.sendRefusal(p, hdr, reason) != nil {
			return false
		}
		s.refusals.last, s.refusals.lastAt = hdr.DestConnectionID, p.rcvTime
	}
	delete(s.zeroRTTQueues, hdr.DestConnectionID)
	p.buffer.Release()
	return true
}

func (s *baseServer) sendRefusal(p receivedPacket, hdr *wire.Header, reason string) error {
	b := udp.GetPacketBuffer()
	defer b.Release()
	data, err := appendRefusal(b.Data, hdr, reason)
	if err == nil {
		_, err = s.refusals.write(data, p.remoteAddr, p.info.OOB(), 0, protocol.ECNUnsupported)
	}
	return err
}

// appendRefusal appends a protected Initial packet (RFC 9001 §5) that refuses the client who sent hdr.
func appendRefusal(b []byte, hdr *wire.Header, reason string) ([]byte, error) {
	const numberLen, sampleLen = 4, 16
	sealer, _ := handshake.NewInitialAEAD(hdr.DestConnectionID, protocol.PerspectiveServer, hdr.Version)
	frame := &wire.ConnectionCloseFrame{ErrorCode: uint64(ConnectionRefused), ReasonPhrase: reason}
	payload, err := frame.Append(nil, hdr.Version)
	if err != nil {
		return nil, err
	}
	reply := wire.ExtendedHeader{PacketNumberLen: numberLen, Header: wire.Header{
		Type: protocol.PacketTypeInitial, Version: hdr.Version,
		SrcConnectionID: hdr.DestConnectionID, DestConnectionID: hdr.SrcConnectionID,
		Length: protocol.ByteCount(numberLen + len(payload) + sealer.Overhead()),
	}}
	if b, err = reply.Append(b, hdr.Version); err != nil {
		return nil, err
	}
	body := len(b)
	b = append(b, sealer.Seal(nil, payload, reply.PacketNumber, b)...)
	sealer.EncryptHeader(b[body:body+sampleLen], &b[0], b[body-numberLen:body])
	return b, nil
}
