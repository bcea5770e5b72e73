package quic

import (
	"slices"

	"github.com/quic-go/quic-go/internal/ackhandler"
	"github.com/quic-go/quic-go/internal/monotime"
	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/udp"
	"github.com/quic-go/quic-go/internal/wire"
	"github.com/quic-go/quic-go/quicvarint"
)

// appendFastPacket does what appendOneShortHeaderPacket does, if only stream data are waiting. SendMode has allowed a packet.
func (c *Conn) appendFastPacket(
	buf *udp.PacketBuffer, maxSize protocol.ByteCount, ecn protocol.ECN, now monotime.Time,
) (size protocol.ByteCount, done bool, err error) {
	f := &c.fast
	if !f.on.Load() {
		return 0, false, nil
	}
	switch {
	case c.hasOtherFrames():
	case c.hasStreamData():
		if f.recovery.FlightHasRoom() {
			size, err = c.appendStreamPackets(buf, maxSize, ecn, now)
		}
	case !c.receivedPacketHandler.AckDue(now):
		f.quiet = true
		err = errNothingToPack
	}
	if size == 0 && err == nil {
		c.endBypass()
		return 0, false, nil
	}
	return size, true, err
}

// appendStreamPackets appends a packet, which a run may follow, and returns its size. That is 0 if the streams had nothing to
// send after all.
func (c *Conn) appendStreamPackets(
	buf *udp.PacketBuffer, maxSize protocol.ByteCount, ecn protocol.ECN, now monotime.Time,
) (protocol.ByteCount, error) {
	f := &c.fast
	defer clear(f.frames[:])
	pn, pnLen := f.recovery.PeekPacketNumber(protocol.PacketNumberSpaceAppData)
	connID := c.connIDManager.Get()
	content := c.streamPayload(maxSize-wire.ShortHeaderLen(connID, pnLen)-protocol.ByteCount(f.sealer.Overhead()), now)
	if content.length == 0 {
		return 0, nil
	}
	p, err := f.packer.appendShortHeaderPacket(buf, connID, pn, pnLen, f.sealer.KeyPhase(), content, 0, maxSize, f.sealer, false, c.version)
	if err != nil {
		return 0, err
	}
	c.registerFastPacket(&p, ecn, now)
	if p.Length == maxSize {
		if s := c.runnerAfter(p.StreamFrames); s != nil {
			err = c.appendRun(buf, s, maxSize, ecn, now)
		}
	}
	return p.Length, err
}

// hasOtherFrames reports whether anything but STREAM and ACK frames is waiting.
func (c *Conn) hasOtherFrames() bool {
	if c.framer.hasControlFrames() {
		return true
	}
	if c.fast.bypass { // whoever has queued a datagram since the connection became quiet has woken the loop
		return false
	}
	return c.datagramQueue.Peek() != nil || c.cryptoStreamManager.HasData(protocol.Encryption1RTT)
}

// hasControlFrames is the first half of HasData.
func (f *framer) hasControlFrames() bool {
	f.controlFrameMutex.Lock()
	defer f.controlFrameMutex.Unlock()
	return len(f.streamsWithControlFrames) > 0 || len(f.pathResponses) > 0 || f.pingQueued ||
		f.maxStreamsUniQueued || f.maxStreamsBidiQueued || f.streamsBlockedUniQueued || f.streamsBlockedBidiQueued ||
		f.maxDataQueued || f.dataBlockedQueued || f.newTokenQueued || f.handshakeDoneQueued ||
		f.connIDManager.HasRetireConnectionIDFrame() || f.connIDGenerator.HasNewConnectionIDFrame()
}

// hasStreamData reports whether a stream has data to send or to repeat.
func (c *Conn) hasStreamData() bool {
	if c.fast.bypass {
		return c.fast.written.lone != nil
	}
	f := c.framer
	f.mutex.Lock()
	defer f.mutex.Unlock()
	return len(f.activeStreams) > 0 || len(f.retransmissionStreams) > 0
}

// streamPayload takes the acknowledgement that is owed, and as much stream data as fit into room bytes.
func (c *Conn) streamPayload(room protocol.ByteCount, now monotime.Time) payload {
	var p payload
	p.ack = c.receivedPacketHandler.GetAckFrame(protocol.Encryption1RTT, now, false)
	if p.ack != nil {
		p.ack.Truncate(room, c.version)
		p.length = p.ack.Length(c.version)
	}
	var length protocol.ByteCount
	if c.fast.bypass {
		p.frames, p.streamFrames, length = c.popLone(room - p.length)
	} else {
		p.frames, p.streamFrames, length = c.framer.AppendStreamFrames(nil, c.fast.frames[:0], room-p.length, c.version)
	}
	p.length += length
	return p
}

// popLone is AppendStreamFrames for a connection on which only the lone stream has data. A stream that is blocked is left to
// the framer, which tells the peer.
func (c *Conn) popLone(room protocol.ByteCount) (blocked []ackhandler.Frame, frames []ackhandler.StreamFrame, length protocol.ByteCount) {
	f := &c.fast
	if room < protocol.MinStreamFrameSize {
		c.endBypass()
		return nil, nil, 0
	}
	// The frame is the last of its packet, so it needs no length field.
	frame, notice, state := f.written.lone.popStreamFrame(room+protocol.ByteCount(quicvarint.Len(uint64(room))), c.version)
	if notice.Frame != nil {
		blocked, length = []ackhandler.Frame{notice}, notice.Frame.Length(c.version)
	}
	if frame.Frame != nil {
		frame.Frame.DataLenPresent = false
		frames, length = append(f.frames[:0], frame), length+frame.Frame.Length(c.version)
	}
	switch {
	case state == sendStateIdle:
		f.written.lone = nil
	case state == sendStateConnBlocked, frame.Frame == nil:
		c.endBypass()
	}
	return blocked, frames, length
}

// endBypass lets the framer know all streams again.
func (c *Conn) endBypass() {
	c.fast.bypass = false
	c.fast.written.tell(c.framer)
}

// registerFastPacket notes a packet in the flight. One that reports a blocked stream, or has no data after all, is left
// to quic-go.
func (c *Conn) registerFastPacket(p *shortHeaderPacket, ecn protocol.ECN, now monotime.Time) {
	if len(p.Frames) > 0 || len(p.StreamFrames) == 0 {
		p.StreamFrames = slices.Clone(p.StreamFrames)
		c.registerPackedShortHeaderPacket(*p, ecn, now)
		return
	}
	largestAcked := protocol.InvalidPacketNumber
	if p.Ack != nil {
		largestAcked = p.Ack.LargestAcked()
	}
	if c.firstAckElicitingPacketAfterIdleSentTime.IsZero() {
		c.firstAckElicitingPacketAfterIdleSentTime = now
	}
	c.fast.recovery.SentInFlight(now, p.PacketNumber, largestAcked, p.StreamFrames, ecn, p.Length)
	c.connIDManager.SentPacket()
}
