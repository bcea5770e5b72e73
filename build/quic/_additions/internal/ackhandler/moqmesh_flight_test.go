package ackhandler

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quic-go/quic-go/internal/congestion"
	"github.com/quic-go/quic-go/internal/fastpath"
	"github.com/quic-go/quic-go/internal/monotime"
	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/utils"
	"github.com/quic-go/quic-go/internal/wire"
)

// witness is a loss recovery that records what it tells streams and its congestion controller.
type witness struct {
	*sentPacketHandler
	calls        []string
	ignoredBelow protocol.PacketNumber
}

func newWitness(now monotime.Time) *witness {
	w := new(witness)
	rtt := utils.NewRTTStats()
	rtt.SetMaxAckDelay(25 * time.Millisecond)
	ignore := func(pn protocol.PacketNumber) { w.ignoredBelow = max(w.ignoredBelow, pn) }
	w.sentPacketHandler = NewSentPacketHandler(0, 1200, rtt, new(utils.ConnectionStats), true, true, congestion.AlgorithmNewReno,
		ignore, protocol.PerspectiveServer, nil, utils.DefaultLogger).(*sentPacketHandler)
	w.DropPackets(protocol.EncryptionInitial, now)
	w.DropPackets(protocol.EncryptionHandshake, now)
	w.pns = newPacketNumberGenerator(0, 20, 40)
	w.watchCongestion()
	return w
}

func (w *witness) watchCongestion() { w.congestion = witnessedCongestion{w.congestion, w} }
func (w *witness) note(what ...any) { w.calls = append(w.calls, fmt.Sprintln(what...)) }

func (w *witness) OnAcked(f wire.Frame) { w.note("acked", f) }
func (w *witness) OnLost(f wire.Frame)  { w.note("lost", f) }

type witnessedCongestion struct {
	congestion.SendAlgorithm
	w *witness
}

func (c witnessedCongestion) OnPacketSent(now monotime.Time, pn protocol.PacketNumber, size protocol.ByteCount, counts bool) {
	c.w.note("sent", now, pn, size, counts)
	c.SendAlgorithm.OnPacketSent(now, pn, size, counts)
}

func (c witnessedCongestion) OnPacketAcked(pn protocol.PacketNumber, size, inFlight protocol.ByteCount, now monotime.Time) {
	c.w.note("arrived", now, pn, size, inFlight, c.w.rttStats.LatestRTT())
	c.SendAlgorithm.OnPacketAcked(pn, size, inFlight, now)
}

func (c witnessedCongestion) OnCongestionEvent(pn protocol.PacketNumber) {
	c.w.note("congestion", pn)
	c.SendAlgorithm.OnCongestionEvent(pn)
}

func (c witnessedCongestion) OnECNCongestionEvent(pn protocol.PacketNumber, marked int64, now monotime.Time) {
	c.w.note("marked", pn, marked, now)
	c.SendAlgorithm.OnECNCongestionEvent(pn, marked, now)
}

// state describes all that the rest of a connection can see of w, and forgets the calls so far.
func (w *witness) state(now monotime.Time) string {
	defer func() { w.calls = w.calls[:0] }()
	stats := w.connStats
	pn, pnLen := w.PeekPacketNumber(protocol.PacketNumberSpaceAppData)
	return fmt.Sprintln(w.calls, w.SendMode(now), w.alarm, w.bytesInFlight, w.bytesSent, *w.appDataPackets, w.hist.numOutstanding, pn, pnLen,
		w.rttStats.SmoothedRTT(), w.rttStats.MeanDeviation(), w.ignoredBelow, w.Acked(), w.largeLosses, w.ptoCount, w.ECNMode(true),
		w.minPNToRelaxReordering, stats.BytesSent.Load(), stats.PacketsSent.Load(), stats.PacketsLost.Load(), stats.CongestionWindow.Load())
}

// twins are a recovery that uses the flight and one that does not, with the same packets and the same peer.
type twins struct {
	fast, plain *witness
	now         monotime.Time
	onTheWay    []twinPacket
	arrived     []wire.AckRange // newest first
	ect0, ce    uint64
}

type twinPacket struct {
	pn  protocol.PacketNumber
	ecn protocol.ECN
}

type packetKind int

const (
	streamPacket packetKind = iota
	runPacket
	ackOnlyPacket
	controlPacket
	mtuProbePacket
)

func (tw *twins) send(kind packetKind, arg int) {
	*tw.plain.pns = *tw.fast.pns
	size, largestAcked := protocol.ByteCount(1000+arg), protocol.InvalidPacketNumber
	if kind == ackOnlyPacket || kind == streamPacket && arg%3 == 0 {
		largestAcked = protocol.PacketNumber(tw.now / 1e6)
	}
	for _, w := range []*witness{tw.plain, tw.fast} {
		pn, ecn := w.PopPacketNumber(protocol.PacketNumberSpaceAppData), w.ECNMode(true)
		var frames []Frame
		var data []StreamFrame
		switch kind {
		case streamPacket:
			pooled := wire.GetStreamFrame()
			pooled.StreamID, pooled.Offset, pooled.Data = 7, protocol.ByteCount(pn), pooled.Data[:0]
			data = []StreamFrame{{&wire.StreamFrame{StreamID: 3, Offset: protocol.ByteCount(pn), Fin: true}, w}, {pooled, w}}[:1+arg%2]
		case runPacket:
			data = []StreamFrame{{&wire.StreamFrame{StreamID: 3, Offset: protocol.ByteCount(pn), Data: []byte{byte(arg)}}, w}}
		case controlPacket, mtuProbePacket:
			frames = []Frame{{&wire.MaxDataFrame{MaximumData: protocol.ByteCount(pn)}, w}}
		}
		switch {
		case w == tw.plain || data == nil:
			w.SentPacket(tw.now, pn, largestAcked, data, frames, protocol.Encryption1RTT, ecn, size, kind == mtuProbePacket, false)
		case kind == runPacket:
			w.SentInRun(tw.now, pn, data[0].Frame, w, ecn, size)
		default:
			w.SentInFlight(tw.now, pn, largestAcked, data, ecn, size)
		}
		if w == tw.fast {
			tw.onTheWay = append(tw.onTheWay, twinPacket{pn, ecn})
		}
	}
}

// deliver lets the packet arrive that is i-th on the way.
func (tw *twins) deliver(i int, marked bool) {
	if i >= len(tw.onTheWay) {
		return
	}
	p := tw.onTheWay[i]
	tw.onTheWay = slices.Delete(tw.onTheWay, i, i+1)
	switch {
	case p.ecn == protocol.ECT0 && marked:
		tw.ce++
	case p.ecn == protocol.ECT0:
		tw.ect0++
	}
	tw.arrived = append(tw.arrived, wire.AckRange{Smallest: p.pn, Largest: p.pn})
	slices.SortFunc(tw.arrived, func(a, b wire.AckRange) int { return int(b.Largest - a.Largest) })
	for i := len(tw.arrived) - 1; i > 0; i-- {
		if tw.arrived[i].Largest+1 == tw.arrived[i-1].Smallest {
			tw.arrived[i-1].Smallest = tw.arrived[i].Smallest
			tw.arrived = slices.Delete(tw.arrived, i, i+1)
		}
	}
}

// acknowledge passes an ACK frame to both, and reports whether they have accepted it.
func (tw *twins) acknowledge(t *testing.T, ranges []wire.AckRange, delay int) (accepted bool) {
	if len(ranges) == 0 {
		return true
	}
	ack := &wire.AckFrame{AckRanges: ranges, DelayTime: time.Duration(delay) * time.Millisecond / 4, ECT0: tw.ect0, ECNCE: tw.ce}
	got, gotErr := tw.fast.ReceivedAck(ack, protocol.Encryption1RTT, tw.now)
	want, wantErr := tw.plain.ReceivedAck(ack, protocol.Encryption1RTT, tw.now)
	if got != want || fmt.Sprint(gotErr) != fmt.Sprint(wantErr) {
		t.Fatalf("ACK of %v: got %v, %v; want %v, %v", ranges, got, gotErr, want, wantErr)
	}
	return wantErr == nil
}

func (tw *twins) timeOut(t *testing.T) {
	if tw.plain.alarm.Time.IsZero() {
		return
	}
	tw.now = max(tw.now, tw.plain.alarm.Time)
	*tw.plain.pns = *tw.fast.pns
	for _, w := range []*witness{tw.plain, tw.fast} {
		if err := w.OnLossDetectionTimeout(tw.now); err != nil {
			t.Fatal(err)
		}
	}
	for tw.plain.SendMode(tw.now) == SendPTOAppData {
		tw.plain.QueueProbePacket(protocol.PacketNumberSpaceAppData)
		tw.fast.QueueProbePacket(protocol.PacketNumberSpaceAppData)
		tw.send(controlPacket, 0)
	}
}

// do takes a step, and reports whether the connection is still open. Low numbers are the usual steps.
func (tw *twins) do(t *testing.T, step, arg int) (open bool) {
	switch {
	case step < 50:
		tw.send(streamPacket, arg)
	case step < 100:
		tw.send(runPacket, arg)
	case step < 140:
		tw.now = tw.now.Add(time.Duration(arg) * 200 * time.Microsecond)
	case step < 220:
		for range arg % 5 {
			tw.deliver(0, false)
		}
		return tw.acknowledge(t, tw.arrived[:min(len(tw.arrived), 1+arg%7)], arg)
	case step < 230:
		tw.send(ackOnlyPacket, arg)
	case step < 234:
		tw.send(controlPacket+packetKind(arg%2), arg)
	case step < 238: // a loss
		tw.onTheWay = tw.onTheWay[min(1, len(tw.onTheWay)):]
	case step < 242: // reordering, or a mark
		tw.deliver(arg%4, arg%4 == 0)
	case step < 246:
		tw.timeOut(t)
	case step < 250:
		tw.fast.leaveFlight(fastpath.Forced)
	case step < 252: // an old acknowledgement
		return tw.acknowledge(t, tw.arrived[min(len(tw.arrived), 1):], arg)
	case step < 253:
		for _, w := range []*witness{tw.plain, tw.fast} {
			w.MigratedPath(tw.now, 1200, true)
			w.watchCongestion()
		}
	case step < 254: // wrong ECN counts
		tw.ect0 += uint64(arg % 3)
	default: // a lie, which may cover skipped numbers or those that are not used yet
		largest := max(0, tw.plain.appDataPackets.largestSent+protocol.PacketNumber(arg%4-2))
		return tw.acknowledge(t, []wire.AckRange{{Smallest: max(0, largest-protocol.PacketNumber(arg/4)), Largest: largest}}, 0)
	}
	return true
}

func compareTwins(t *testing.T, script []byte) {
	start := monotime.Time(time.Hour)
	tw := &twins{fast: newWitness(start), plain: newWitness(start), now: start}
	for i := 0; i+1 < len(script) && tw.do(t, int(script[i]), int(script[i+1])); i += 2 {
		*tw.plain.pns = *tw.fast.pns
		if got, want := tw.fast.state(tw.now), tw.plain.state(tw.now); got != want {
			t.Fatalf("after step %d (%v), with the flight:\n%s\nwithout:\n%s", i/2, script[i:i+2], got, want)
		}
	}
	tw.fast.tally.Publish()
}

// TestFlightChangesNothing: whatever is sent, lost or claimed by the peer, a recovery with the flight tells streams and
// congestion control the same as quic-go's does, sets the same timers, and refuses the same acknowledgements.
func TestFlightChangesNothing(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		script := make([]byte, 600)
		for i := range script {
			script[i] = byte(random.IntN(230 + int(seed%27)))
		}
		compareTwins(t, script)
	}
	fastpath.Totals(func(name string, _ bool, count uint64) {
		if count < 20 && !slices.Contains([]string{"received", "limit", "busy"}, name) {
			t.Errorf("the scripts have met %q only %d times", name, count)
		}
	})
}

func FuzzFlight(f *testing.F) {
	f.Add([]byte{0, 0, 50, 1, 100, 9, 140, 2, 0, 0, 255, 3})
	f.Fuzz(compareTwins)
}

// TestFlightIsBounded: a peer that acknowledges nothing stops the sender at quic-go's limit on packets.
func TestFlightIsBounded(t *testing.T) {
	now := monotime.Time(time.Hour)
	w := newWitness(now)
	sent := 0
	for ; w.FlightHasRoom() || w.hist.Len() < protocol.MaxOutstandingSentPackets-2; sent++ {
		w.SentInRun(now, w.PopPacketNumber(protocol.PacketNumberSpaceAppData), new(wire.StreamFrame), w, w.ECNMode(true), 50)
		w.calls = w.calls[:0]
		if sent > protocol.MaxOutstandingSentPackets {
			t.Fatalf("%d packets are in flight", sent)
		}
	}
	if w.flight != nil || w.hist.numOutstanding != sent {
		t.Errorf("the history has %d of %d packets", w.hist.numOutstanding, sent)
	}
}
