package ackhandler

import (
	"github.com/quic-go/quic-go/internal/fastpath"
	"github.com/quic-go/quic-go/internal/monotime"
	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/wire"
)

// takePlainAck applies an acknowledgement that is plain: it says no more than that the oldest packets of the flight have
// arrived, and any of our acknowledgements before them. For any other it hands over the packets that it may concern, and returns false.
//
// There is a flight only after the handshake is confirmed, so its acknowledgements are of 1-RTT packets.
func (h *sentPacketHandler) takePlainAck(ack *wire.AckFrame, now monotime.Time) (taken bool) {
	if h.flight == nil {
		h.unusual = true
		return false
	}
	if why, unusual := h.unusualAck(ack); unusual {
		h.unusual = true
		h.handOver(ack.LargestAcked(), why)
		return false
	}
	h.tally.Count(fastpath.Acknowledged)
	h.applyPlainAck(ack, now)
	return true
}

// TakeUnusual reports whether an acknowledgement since the last call was not plain.
func (h *sentPacketHandler) TakeUnusual() (unusual bool) {
	unusual, h.unusual = h.unusual, false
	return unusual
}

// unusualAck reports whether an acknowledgement needs receivedAck, which also closes the connection if it covers a packet that
// was never sent (RFC 9000 §13.1, §21.4).
func (h *sentPacketHandler) unusualAck(ack *wire.AckFrame) (why fastpath.Event, unusual bool) {
	newest, oldest := ack.AckRanges[0], h.flight.packets.all()[0].number
	switch {
	case h.recovering(), !h.onlyAcksIn(newest):
		return fastpath.Recovery, true
	case newest.Smallest > oldest, newest.Largest < oldest, newest.Largest > h.appDataPackets.largestSent, h.acksSkipped(ack):
		return fastpath.Gap, true
	}
	return fastpath.Forced, fastpath.Force()
}

// recovering reports whether a packet has recently been lost or given up, or a path is being probed.
func (h *sentPacketHandler) recovering() bool {
	return h.hist.HasOutstandingPathProbes() || len(h.lostPackets.lostPackets) > 0 ||
		h.ptoCount > 0 || h.largeLosses.Packets > 0 || !h.appDataPackets.lossTime.IsZero()
}

// maxAcksSearched bounds the work for an ACK frame, of which a peer can put hundreds into a packet.
const maxAcksSearched = 32

// onlyAcksIn reports whether the history has only a few packets, which lie in a range and carry nothing but acknowledgements.
func (h *sentPacketHandler) onlyAcksIn(r wire.AckRange) bool {
	if h.hist.Len() > maxAcksSearched {
		return false
	}
	for pn, p := range h.hist.Packets() {
		if pn < r.Smallest || p.IsAckEliciting() || p.IsPathProbePacket || p.EncryptionLevel != protocol.Encryption1RTT {
			return false
		}
	}
	return true
}

// emptyHistory removes the packets that onlyAcksIn has found.
func (h *sentPacketHandler) emptyHistory() {
	for pn, p := range h.hist.Packets() {
		h.ignorePacketsBelow(p.LargestAcked + 1)
		h.hist.DeclareLost(pn) // it only removes the packet
		putPacket(p)
	}
}

func (h *sentPacketHandler) acksSkipped(ack *wire.AckFrame) bool {
	for _, pn := range h.hist.skippedPackets {
		if ack.AcksPacket(pn) {
			return true
		}
	}
	return false
}

// applyPlainAck takes the steps of receivedAck in their order, except for loss detection: no older packet is left.
func (h *sentPacketHandler) applyPlainAck(ack *wire.AckFrame, now monotime.Time) {
	packets, frames := h.flight.upTo(ack.LargestAcked())
	h.noteAck(ack, protocol.Encryption1RTT)
	h.emptyHistory()
	for i := range frames {
		frames[i].acknowledge()
	}

	if sent := packets[len(packets)-1].sent; !sent.Before(h.largestAckedTime) {
		h.rttStats.UpdateRTT(now.Sub(sent), min(ack.DelayTime, h.rttStats.MaxAckDelay()))
		h.largestAckedTime = sent
	}
	h.congestion.MaybeExitSlowStart()
	h.validateECN(ack, packets, now)

	priorInFlight := h.bytesInFlight
	for _, p := range packets {
		if p.largestAcked != protocol.InvalidPacketNumber {
			h.ignorePacketsBelow(p.largestAcked + 1)
		}
		h.congestion.OnPacketAcked(p.number, protocol.ByteCount(p.size), priorInFlight, now)
		h.bytesInFlight -= protocol.ByteCount(p.size)
	}
	h.appDataPackets.largestAcked = ack.LargestAcked()
	h.appDataPackets.numOutstanding -= len(packets)
	h.forget(len(packets), len(frames))
	h.setLossDetectionTimer(now)
	h.connStats.CongestionWindow.Store(uint64(h.congestion.GetCongestionWindow()))
}

func (f *flightFrame) acknowledge() {
	if f.pooled != nil {
		f.handler.OnAcked(f.pooled)
	} else {
		f.handler.OnAcked(&f.bare)
	}
}

// noProbe stands for any packet of the flight. ECN validation asks of a packet only whether it probes a path.
var noProbe packet

// validateECN passes the ECN counts of a plain acknowledgement to quic-go's validation (RFC 9000 §13.4.2).
func (h *sentPacketHandler) validateECN(ack *wire.AckFrame, packets []flightPacket, now monotime.Time) {
	if h.ecnTracker == nil {
		return
	}
	acked := h.ackedPackets
	for _, p := range packets {
		acked = append(acked, packetWithPacketNumber{PacketNumber: p.number, packet: &noProbe})
	}
	marked := h.ecnTracker.HandleNewlyAcked(acked, int64(ack.ECT0), int64(ack.ECT1), int64(ack.ECNCE))
	h.ackedPackets = acked[:0]
	if marked > 0 {
		h.congestion.OnECNCongestionEvent(ack.LargestAcked(), marked, now)
	}
}

// AckDue reports whether an acknowledgement has to be sent now, even if there is nothing else to send.
func (h *ReceivedPacketHandler) AckDue(now monotime.Time) bool {
	p := &h.appDataPackets
	return p.ackQueued || !p.ackAlarm.IsZero() && !p.ackAlarm.After(now)
}

// AckOwed reports whether a packet has arrived that asks for an acknowledgement, and has not got one.
func (h *ReceivedPacketHandler) AckOwed() bool { return h.appDataPackets.hasNewAck }
