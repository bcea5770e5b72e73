package gauge

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// tcpInfo is what the kernel knows about a connection. The counters wrap around.
type tcpInfo struct {
	segments, outOfOrder uint32 // received
	unansweredProbes     int
	minRTT               time.Duration
	// echoRTT is the smoothed time from our acknowledgements to the data that echoes their timestamps (RFC 7323); 0 = unknown.
	// It includes the time for which the sender had nothing to send.
	echoRTT time.Duration
	silence time.Duration // since the last data
}

// tcpGauge turns readings of a connection into what has happened between them.
type tcpGauge struct {
	before     tcpInfo
	readAt     time.Time
	probedAt   time.Time // when the probes that are unanswered were first seen
	idleAt     time.Time // when the data was last seen to pause
	paused     bool      // the sender's host has answered during the current silence
	excusedTo  time.Time // the end of the catching up after such a pause; see [Datagrams]
	lostPieces float64   // the part of a packet that the estimate of losses has left over
}

func (g *tcpGauge) next(now time.Time, info tcpInfo) Reception {
	before, elapsed := g.before, now.Sub(g.readAt)
	g.before, g.readAt = info, now
	if info.unansweredProbes == 0 || before.unansweredProbes == 0 {
		g.probedAt = now
	}
	unanswered := now.Sub(g.probedAt) > 2*info.minRTT+PollInterval/2
	received := info.segments - before.segments
	g.noteSilence(now, info.silence, received > 0)

	r := Reception{SeesNetwork: true, HoldsUp: unanswered, Answers: g.paused && !unanswered}
	r.MinRTTMs = evidence.RoundUp(info.minRTT)
	if now.After(g.excusedTo) {
		r.LostPackets = g.estimateLoss(info.outOfOrder-before.outOfOrder, received, info.minRTT.Seconds()/elapsed.Seconds())
		// Only a rise while data flows is sure to come from the network. A value that falls may be left from a pause, and the
		// first can be the time in which a whole window has arrived (tcp_rcv_rtt_measure in net/ipv4/tcp_input.c).
		if before.echoRTT > 0 && info.echoRTT > before.echoRTT && now.Sub(g.idleAt) > evidence.JitterBuffer {
			r.RTTMs = evidence.RoundUp(info.echoRTT)
		}
	}
	r.Packets = int64(received) + r.LostPackets
	return r
}

// noteSilence finds the pauses of the encoder: silences in which its host is heard.
func (g *tcpGauge) noteSilence(now time.Time, silence time.Duration, heard bool) {
	if silence >= PollInterval {
		g.idleAt = now
	}
	g.paused = silence >= probeInterval && (g.paused || heard)
	if g.paused {
		g.excusedTo = now.Add(max(silence, minCatchUp))
	}
}

// estimateLoss turns segments that came out of order into lost ones, which a receiver does not count. All segments behind a lost
// one are out of order until it has been sent again, which takes a round trip. share is that round trip's share of the time in
// which they were received.
func (g *tcpGauge) estimateLoss(outOfOrder, received uint32, share float64) int64 {
	if outOfOrder == 0 {
		return 0
	}
	g.lostPieces += float64(outOfOrder) / max(1, float64(received)*share)
	lost := int64(g.lostPieces)
	g.lostPieces -= float64(lost)
	return lost
}
