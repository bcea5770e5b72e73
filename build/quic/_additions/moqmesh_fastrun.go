package quic

import (
	"github.com/quic-go/quic-go/internal/ackhandler"
	"github.com/quic-go/quic-go/internal/monotime"
	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/udp"
	"github.com/quic-go/quic-go/internal/wire"
)

// A run is the middle of a large write: full packets with one STREAM frame each, of the only stream that has data. Flow control
// was reserved when the data were queued, and no other stream can be next, so the packets of a run need neither the framer
// nor any state of the stream but its offset. The first and the last packet of a write are never part of one.

// runnerAfter returns the stream that may continue a full packet with a run, or nil.
func (c *Conn) runnerAfter(frames []ackhandler.StreamFrame) *SendStream {
	if len(frames) == 0 {
		return nil
	}
	s, ok := frames[len(frames)-1].Handler.(*sendStreamAckHandler)
	if !ok || !c.fast.bypass && !c.framer.hasOnly((*SendStream)(s)) {
		return nil
	}
	return (*SendStream)(s)
}

// hasOnly reports whether s has data to send, and nothing else is waiting for the framer.
func (f *framer) hasOnly(s *SendStream) bool {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if len(f.activeStreams) != 1 || len(f.retransmissionStreams) > 0 {
		return false
	}
	if s.flow != nil {
		return s.flow.Queued()
	}
	_, active := f.activeStreams[s.streamID]
	return active
}

// appendRun appends packets of the size full, as long as sendPacketsWithGSO would ask for them and s has more shared data
// than one takes.
func (c *Conn) appendRun(buf *udp.PacketBuffer, s *SendStream, full protocol.ByteCount, ecn protocol.ECN, now monotime.Time) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.shared == nil || s.resetErr != nil {
		return nil
	}
	recovery, rest := c.fast.recovery, s.nextFrame
	connID := c.connIDManager.Get()
	for rest.DataLen() > full && buf.Len()+full <= buf.Cap() && recovery.MayContinueFlight(ecn, now) {
		frame := wire.StreamFrame{StreamID: s.streamID, Offset: rest.Offset, Data: rest.Data}
		pn, err := c.appendRunPacket(buf, connID, &frame, full)
		if err != nil {
			return err
		}
		rest.Data, rest.Offset = rest.Data[frame.DataLen():], rest.Offset+frame.DataLen()
		s.writeOffset = rest.Offset
		s.numOutstandingFrames++
		recovery.SentInRun(now, pn, &frame, (*sendStreamAckHandler)(s), ecn, full)
		c.connIDManager.SentPacket()
	}
	return nil
}

// appendRunPacket cuts a frame down to what fills a packet of the size full, and appends that packet (RFC 9000 §17.3.1).
func (c *Conn) appendRunPacket(
	buf *udp.PacketBuffer, connID protocol.ConnectionID, frame *wire.StreamFrame, full protocol.ByteCount,
) (protocol.PacketNumber, error) {
	f := &c.fast
	pn, pnLen := f.recovery.PeekPacketNumber(protocol.PacketNumberSpaceAppData)
	f.recovery.PopPacketNumber(protocol.PacketNumberSpaceAppData)
	packet, err := wire.AppendShortHeader(buf.Data[len(buf.Data):], connID, pn, pnLen, f.sealer.KeyPhase())
	if err != nil {
		return 0, err
	}
	header := protocol.ByteCount(len(packet))
	n := frame.MaxDataLen(full-header-protocol.ByteCount(f.sealer.Overhead()), c.version)
	frame.Data = frame.Data[:n:n]
	packet, err = frame.Append(packet, c.version)
	if err != nil {
		return 0, err
	}
	packet = f.packer.encryptPacket(packet, f.sealer, pn, header, protocol.ByteCount(pnLen))
	buf.Data = buf.Data[:len(buf.Data)+len(packet)]
	return pn, nil
}
