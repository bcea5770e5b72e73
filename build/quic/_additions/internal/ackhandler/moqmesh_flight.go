package ackhandler

import (
	"sync"

	"github.com/quic-go/quic-go/internal/fastpath"
	"github.com/quic-go/quic-go/internal/monotime"
	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/wire"
)

// flight lists the packets that the fast path has sent, until they are acknowledged or handed over to the history. It
// keeps them by value and in order, so a packet costs no allocation. moqmesh_fastpath.go in package quic has the invariants.
type flight struct {
	packets queue[flightPacket]
	frames  queue[flightFrame]
}

// flights are lent to connections that have packets in flight, so that idle ones need no memory.
var flights = sync.Pool{New: func() any { return new(flight) }}

type flightPacket struct {
	number       protocol.PacketNumber
	largestAcked protocol.PacketNumber // of the ACK frame in the packet; invalid if it has none
	sent         monotime.Time
	size         uint16
	frames       uint16 // how many entries of flight.frames belong to the packet
}

type flightFrame struct {
	handler FrameHandler
	pooled  *wire.StreamFrame // the frame, if it owns a pooled buffer
	bare    wire.StreamFrame  // the frame, otherwise
}

// queue is a slice that grows at its end and shrinks at its front, in constant time on average.
type queue[T any] struct {
	items []T
	first int
}

func (q *queue[T]) all() []T { return q.items[q.first:] }

// push appends a zero item and returns it.
func (q *queue[T]) push() *T {
	var zero T
	q.items = append(q.items, zero)
	return &q.items[len(q.items)-1]
}

func (q *queue[T]) drop(n int) {
	clear(q.all()[:n])
	q.first += n
	if rest := q.all(); len(rest) <= q.first {
		q.items, q.first = append(q.items[:0], rest...), 0
		clear(rest)
	}
}

// FastRecovery is the loss recovery of a connection, as its fast path uses it.
type FastRecovery = sentPacketHandler

// Tally returns the counts of the connection's fast path.
func (h *sentPacketHandler) Tally() *fastpath.Tally { return &h.tally }

// FlightHasRoom reports whether the next packet may join the flight. If not, the flight has been handed over. SendMode
// limits the packets in the history, so it has to see them all before there are too many.
func (h *sentPacketHandler) FlightHasRoom() bool {
	switch {
	case h.tracked()+2 >= protocol.MaxOutstandingSentPackets: // the next packet may skip a number
		h.leaveFlight(fastpath.Limit)
	case fastpath.Force():
		h.leaveFlight(fastpath.Forced)
	default:
		return true
	}
	return false
}

// tracked returns how long the history would be with the flight in it.
func (h *sentPacketHandler) tracked() int {
	switch {
	case h.flight == nil:
		return h.hist.Len()
	case h.hist.Len() > 0:
		return int(h.appDataPackets.largestSent-h.hist.firstPacketNumber) + 1
	}
	return int(h.appDataPackets.largestSent-h.flight.packets.all()[0].number) + 1
}

// MayContinueFlight reports whether a packet with an ECN marking may follow the last one at once, and join the flight.
func (h *sentPacketHandler) MayContinueFlight(ecn protocol.ECN, now monotime.Time) bool {
	return h.SendMode(now) == SendAny && h.ECNMode(true) == ecn && h.FlightHasRoom()
}

// SentInFlight does what SentPacket does for a 1-RTT packet with STREAM frames, but notes it in the flight. It takes the
// frames, and does not keep their slice.
func (h *sentPacketHandler) SentInFlight(
	now monotime.Time, pn, largestAcked protocol.PacketNumber, frames []StreamFrame, ecn protocol.ECN, size protocol.ByteCount,
) {
	h.addToFlight(flightPacket{number: pn, largestAcked: largestAcked, sent: now, size: uint16(size), frames: uint16(len(frames))}, ecn)
	for _, frame := range frames {
		kept := h.flight.frames.push()
		kept.handler = frame.Handler
		if !frame.Frame.MoveTo(&kept.bare) {
			kept.pooled = frame.Frame
		}
	}
}

// SentInRun is SentInFlight for a packet without an acknowledgement, whose only frame has no buffer of its own and is copied.
func (h *sentPacketHandler) SentInRun(
	now monotime.Time, pn protocol.PacketNumber, frame *wire.StreamFrame, handler FrameHandler, ecn protocol.ECN, size protocol.ByteCount,
) {
	h.addToFlight(flightPacket{number: pn, largestAcked: protocol.InvalidPacketNumber, sent: now, size: uint16(size), frames: 1}, ecn)
	kept := h.flight.frames.push()
	kept.handler, kept.bare = handler, *frame
}

func (h *sentPacketHandler) addToFlight(p flightPacket, ecn protocol.ECN) {
	size := protocol.ByteCount(p.size)
	h.bytesSent += size
	h.bytesInFlight += size
	h.connStats.BytesSent.Add(uint64(size))
	h.connStats.PacketsSent.Add(1)
	if h.minPNToRelaxReordering == protocol.InvalidPacketNumber {
		h.minPNToRelaxReordering = p.number
	}
	h.congestion.OnPacketSent(p.sent, p.number, size, true)
	if h.enableECN {
		h.ecnTracker.SentPacket(p.sent, p.number, ecn)
	}

	if h.flight == nil {
		h.flight = flights.Get().(*flight)
	}
	*h.flight.packets.push() = p
	h.tally.Count(fastpath.Sent)

	space := h.appDataPackets
	timerStands := space.numOutstanding > 0 && space.lastAckElicitingPacketTime == p.sent
	space.largestSent, space.lastAckElicitingPacketTime = p.number, p.sent
	space.numOutstanding++
	h.hist.numOutstanding++
	if !timerStands {
		h.setLossDetectionTimer(p.sent)
	}
}

// upTo returns the packets up to a number, and their frames.
func (f *flight) upTo(last protocol.PacketNumber) ([]flightPacket, []flightFrame) {
	all := f.packets.all()
	packets, frames := 0, 0
	for packets < len(all) && all[packets].number <= last {
		frames += int(all[packets].frames)
		packets++
	}
	return all[:packets], f.frames.all()[:frames]
}

// forget removes the oldest packets from the flight, with their frames.
func (h *sentPacketHandler) forget(packets, frames int) {
	h.hist.numOutstanding -= packets
	h.flight.packets.drop(packets)
	h.flight.frames.drop(frames)
	if len(h.flight.packets.all()) == 0 {
		flights.Put(h.flight)
		h.flight = nil
	}
}

// leaveFlight hands the whole flight over, if there is one.
func (h *sentPacketHandler) leaveFlight(why fastpath.Event) {
	if h.flight != nil {
		h.handOver(h.appDataPackets.largestSent, why)
	}
}

// The lines that are added to quic-go's files use these names, because those files do not import package fastpath.

type tally = fastpath.Tally

func (h *sentPacketHandler) leaveFlightForPacket()  { h.leaveFlight(fastpath.Control) }
func (h *sentPacketHandler) leaveFlightForTimeout() { h.leaveFlight(fastpath.Timeout) }
func (h *sentPacketHandler) leaveFlightForPath()    { h.leaveFlight(fastpath.Path) }

// handOver moves the packets up to a number from the flight into the history. The state is then what SentPacket would have left.
func (h *sentPacketHandler) handOver(last protocol.PacketNumber, why fastpath.Event) {
	h.tally.Count(why)
	packets, frames := h.flight.upTo(last)
	adopted := make([]StreamFrame, len(frames))
	for i, f := range frames {
		adopted[i] = StreamFrame{Frame: f.pooled, Handler: f.handler}
		if f.pooled == nil {
			adopted[i].Frame = wire.NewBareFrame(f.bare)
		}
	}
	for _, sent := range packets {
		p := getPacket()
		p.SendTime, p.Length, p.LargestAcked = sent.sent, protocol.ByteCount(sent.size), sent.largestAcked
		p.EncryptionLevel, p.IncludedInBytesInFlight = protocol.Encryption1RTT, true
		p.StreamFrames, adopted = adopted[:sent.frames:sent.frames], adopted[sent.frames:]
		h.hist.SentPacket(sent.number, p)
	}
	h.forget(len(packets), len(frames))
}
