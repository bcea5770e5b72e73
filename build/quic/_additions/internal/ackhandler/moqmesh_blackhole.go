package ackhandler

import (
	"github.com/quic-go/quic-go/internal/monotime"
	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/wire"
)

// LargeLosses describes a run of lost packets, all of them larger than any that was acknowledged meanwhile.
type LargeLosses struct {
	Packets  int
	Smallest protocol.ByteCount
	// Rounds is how often an acknowledgement has followed further losses, and Since when it first did.
	Rounds int
	Since  monotime.Time
	// Probed is set by the caller when it has sent a small packet after the last loss.
	Probed bool

	unanswered bool // no acknowledgement has followed the last loss
}

// LargeLosses returns the current run, which the caller may reset, and the number of probe timeouts in a row.
func (h *sentPacketHandler) LargeLosses() (run *LargeLosses, timeouts uint32) {
	return &h.largeLosses, h.ptoCount
}

// add takes a packet that is lost. Probes for a larger size are expected to be.
func (l *LargeLosses) add(p *packet) {
	if p.EncryptionLevel != protocol.Encryption1RTT || p.IsPathMTUProbePacket {
		return
	}
	if l.Packets == 0 || p.Length < l.Smallest {
		l.Smallest = p.Length
	}
	l.Packets++
	l.unanswered, l.Probed = true, false
}

// noteAckedSizes ends the run if the peer has received a packet as large as a lost one.
func (h *sentPacketHandler) noteAckedSizes(ack *wire.AckFrame, level protocol.EncryptionLevel, now monotime.Time) {
	l := &h.largeLosses
	if l.Packets == 0 || level != protocol.Encryption1RTT {
		return
	}
	for pn, p := range h.hist.Packets() {
		if pn > ack.LargestAcked() {
			break
		}
		if p.Length >= l.Smallest && ack.AcksPacket(pn) {
			*l = LargeLosses{}
			return
		}
	}
	if !l.unanswered {
		return
	}
	if l.Rounds == 0 {
		l.Since = now
	}
	l.Rounds++
	l.unanswered = false
}
