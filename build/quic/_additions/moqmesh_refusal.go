package quic

import (
	"context"
	"errors"
	"hash/maphash"
	"time"

	"github.com/quic-go/quic-go/internal/handshake"
	"github.com/quic-go/quic-go/internal/monotime"
	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/udp"
	"github.com/quic-go/quic-go/internal/wire"
)

// maxRefusalReason keeps a refusal far smaller than the Initial packet that it answers.
const maxRefusalReason = 64

const (
	// sameFlight is the time within which two Initial packets belong to one ClientHello, and need only one answer.
	sameFlight = 10 * time.Millisecond
	// sameHello is how long packets with the connection id of a refused client get the same answer. A ClientHello with a
	// post-quantum key takes two, and the client may repeat them before the refusal arrives. A handshake begun for one
	// of those would be wasted. The address does not tell: one socket may dial many connections.
	sameHello = time.Second
	// maxRefused clients are remembered. One replaces another whose connection id has the same hash.
	maxRefused = 2048
)

// refusals lets an error of Transport.ConnContext give the reason phrase of CONNECTION_REFUSED, with a method
// RefusalReason() string. It belongs to the goroutine of its server.
type refusals struct {
	write udp.WriteFunc // nil if the socket cannot send without waiting
	seed  maphash.Seed
	known []refused // nil before the first Initial packet

	// The Initial packet that is being handled.
	id protocol.ConnectionID
	at monotime.Time
}

// refused is a client that was given a reason.
type refused struct {
	id           protocol.ConnectionID
	at, answered monotime.Time
	err          reasoned
}

type reasoned interface {
	error
	RefusalReason() string
}

// slot is where the client of the current packet is remembered. ok: it is, and was refused a moment ago.
func (r *refusals) slot() (client *refused, ok bool) {
	client = &r.known[maphash.Comparable(r.seed, r.id)%maxRefused]
	return client, client.err != nil && client.id == r.id && r.at.Sub(client.at) < sameHello
}

// watchRefusals is called for each Initial packet, before ConnContext is.
func (s *baseServer) watchRefusals(p receivedPacket, hdr *wire.Header) {
	r, begin := &s.refusals, s.connContext
	r.id, r.at = hdr.DestConnectionID, p.rcvTime
	if r.known != nil || begin == nil {
		return
	}
	r.write, r.seed, r.known = udp.WriteNoWait(s.conn), maphash.MakeSeed(), make([]refused, maxRefused)
	s.connContext = func(ctx context.Context, info *ClientInfo) (context.Context, error) {
		client, again := r.slot()
		if again {
			return nil, client.err
		}
		ctx, err := begin(ctx, info)
		if e, ok := errors.AsType[reasoned](err); ok {
			*client = refused{id: r.id, at: r.at, err: e}
		}
		return ctx, err
	}
}

// refuseWithReason answers an Initial packet with CONNECTION_CLOSE (RFC 9000 §10.2.3), and releases it. It returns
// false if there is no reason, or the socket is full. quic-go's own refusals pass a queue of four, which drops most of
// a burst.
func (s *baseServer) refuseWithReason(p receivedPacket, hdr *wire.Header) bool {
	if s.refusals.write == nil {
		return false
	}
	client, ok := s.refusals.slot()
	if !ok {
		return false
	}
	if client.answered.IsZero() || p.rcvTime.Sub(client.answered) > sameFlight {
		if reason := client.err.RefusalReason(); len(reason) > maxRefusalReason || s.sendRefusal(p, hdr, reason) != nil {
			return false
		}
		client.answered = p.rcvTime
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
