package moq

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// Reception is what a connection knows about the packets of its peer. Zero fields are unknown.
type Reception struct {
	RTT, MinRTT time.Duration
	// Received counts packets, or over a reliable transport messages. Missed counts those that were lost, if CountsMissed.
	Received, Missed uint64
	CountsMissed     bool
	// Broken says that the connection has ended without either side closing it.
	Broken bool
}

// Connection is the transport to a neighbour. Its methods are called concurrently, and must not block.
type Connection interface {
	Reception() Reception
	// Ping makes the peer's host answer, and reports whether that is possible.
	Ping() bool
}

// SetConnection lets [Origin.MeasureArrivals] describe the network. Call it before the first Announce.
func (n *Neighbour) SetConnection(c Connection) { n.conn = c }

// linkGauge measures the connection on which a broadcast arrives.
type linkGauge struct {
	from       *Neighbour // can be nil
	began, now Reception  // at the start of the sample, and at the last measurement
	highestRTT time.Duration
	partial    time.Duration // for how long each measurement has found the rest of a frame missing
	unanswered time.Duration // for how long the peer has been asked in vain
}

// begin starts a sample.
func (g *linkGauge) begin(from *Neighbour) {
	if from != g.from {
		*g = linkGauge{from: from}
		g.now = g.read()
	}
	g.began, g.highestRTT = g.now, 0
}

func (g *linkGauge) connected() bool { return g.from != nil && g.from.conn != nil }

func (g *linkGauge) read() Reception {
	if !g.connected() {
		return Reception{}
	}
	return g.from.conn.Reception()
}

// holdsUp takes a measurement, and reports whether the main track is waiting for the connection. Silence alone may be a pause
// of the publisher, so the peer is pinged during a stall, unless its link is probed anyway.
func (g *linkGauge) holdsUp(elapsed time.Duration, main trackProgress) bool {
	before := g.now
	g.now = g.read()
	g.highestRTT = max(g.highestRTT, g.now.RTT)
	asked := g.connected() && (g.from.probed() || main.stalled > 0 && g.from.conn.Ping())
	g.unanswered = extendIf(asked && g.now.Received == before.Received, g.unanswered, elapsed)
	g.partial = extendIf(main.partial, g.partial, elapsed)
	return g.partial >= evidence.JitterBuffer || g.unanswered >= evidence.JitterBuffer+g.now.MinRTT
}

// extendIf returns for how long a condition has held without a break.
func extendIf(holds bool, so, more time.Duration) time.Duration {
	if !holds {
		return 0
	}
	return so + more
}

// network describes the sample, and reports whether it would show a loss.
func (g *linkGauge) network() (n evidence.Network, seesLoss bool) {
	n.RTTMs, n.MinRTTMs = evidence.RoundUp(g.highestRTT), evidence.RoundUp(g.now.MinRTT)
	if g.now.CountsMissed {
		n.LostPackets = max(0, int64(g.now.Missed-g.began.Missed)) // the count falls when packets arrive after all
		n.Packets = int64(g.now.Received-g.began.Received) + n.LostPackets
	}
	return n, g.now.CountsMissed
}
