// Package bbr decides how much a QUIC sender may have in flight, and how fast it may send.
//
// Like BBR (draft-ietf-ccwg-bbr) it keeps a model of the path, the bandwidth that was
// delivered and the shortest round trip, and probes for more now and then. It differs where
// live media do:
//
//   - A lost packet slows it down only if a full queue has dropped it, which round trips tell.
//     Radio loses packets, too, and to slow down for them is what spoils pictures.
//   - Media are sent in bursts and leave the path idle between them, which says little about
//     it: they may leave at twice the rate that was seen. But how a queue follows the bursts
//     shows how much of the path they take, and whether the queue is theirs.
//   - A queue that stays although it holds back is kept full by others, such as downloads with
//     Reno or CUBIC. It then grows and yields as they do ([Compete]), until the queue is gone.
//
// Estimators and detectors turn acknowledgements into events, and [Sender.transition] turns those into phases.
// docs/reference/congestion-control.md describes the phases, and README.md the detectors and the known limits.
//
// The package knows no QUIC library. Times are since any moment up to [New]. A Sender serves
// one path and one goroutine.
package bbr

import (
	"sync/atomic"
	"time"
)

// Phase is what a sender is currently doing.
type Phase uint8

const (
	Startup Phase = iota // doubles the rate until the path delivers no more
	Drain                // empties the queue from Startup
	Cruise               // sends what the path delivers
	Up                   // tries a higher rate
	Down                 // empties a queue
	Compete              // shares a queue that others keep full
)

var phaseNames = [...]string{Startup: "startup", Drain: "drain", Cruise: "cruise", Up: "up", Down: "down", Compete: "compete"}

// String returns the name that operators see.
func (p Phase) String() string { return phaseNames[p] }

// Phase returns the current phase. Any goroutine can call it.
func (s *Sender) Phase() Phase { return Phase(s.sharedPhase.Load()) }

// gains are the pacing rates of the phases relative to the bandwidth.
var gains = [...]float64{Startup: 2.77, Drain: 0.5, Cruise: 1, Up: 1.25, Down: 0.75}

const (
	mediaGain = 2    // for bursts, unless the path is known to be slow
	margin    = 0.99 // stay below the rate, so that queues drain
	fullGrow  = 1.25 // minimum growth per round for Startup to continue

	// Shares of the path that are more and less than half, also if they are measured badly.
	overHalf      = 0.54
	wellUnderHalf = 0.36

	initialWindow = 32 // packets
	minWindow     = 4
	minRateSample = 16 // a round with fewer says little about the rate

	burstFor = 50 * time.Millisecond // how long a burst can occupy a slow path

	// A higher share of lost packets slows the sender down even without a queue, as policers have
	// none.
	maxLoss    = 0.15
	lossSample = 64 // packets in a sample

	// More capacity should be found within findWithin. Apart from Cruise, that takes up to findRounds. But a
	// download shows only if Cruise lasts for minCruiseRounds, so it takes longer beyond round trips of 150 ms.
	findWithin      = 2 * time.Second
	findRounds      = 8
	minCruiseRounds = 5
	cruiseFor       = time.Second

	slowBurstsFor = 10 * time.Second
	contendedFor  = 5 * time.Second // two losses within this time, while cruising, are caused by others
)

// Sender is the congestion control of one path.
type Sender struct {
	pacer
	sentPackets
	pathModel
	round
	lossEstimator
	crossTrafficDetector
	jitterEstimator
	ackAggregation
	appLimited
	bottleneckEstimator
	overuseDetector
	capacityEstimate

	disabled uint32 // a bit for each [detector]

	phase           Phase
	sharedPhase     atomic.Uint32 // a copy for other goroutines
	phaseSince      time.Duration
	phaseRound      int           // its first round
	slowBurstsUntil time.Duration // until then bursts are sent slowly
	drainedAt       time.Duration // when a round last had no queue
	congestedAt     time.Duration // when a queue last overflowed
	contendedAt     time.Duration // when others last filled the queue
	competedAt      time.Duration // when the phase was last Compete
	holdUntil       time.Duration // until then the rate is not raised, so that a queue that fills shows others
	roundRate       float64       // rate of the last round
	upFor           time.Duration // limits the window in Up, see [Sender.roomToProbe]
	lastInFlight    int           // the most in the last round
	lastShortest    time.Duration // round-trip time of the last round

	window      int
	downFrom    checkpoint
	credit      int           // acknowledged bytes that have not grown the window yet, in Compete
	cut         int64         // packets up to this number belong to a window that has been reduced since
	cutAt       time.Duration // when it was reduced
	inFlight    int
	totalLost   int           // bytes
	delivered   int           // total bytes
	deliveredAt time.Duration // when that last increased
	firstSentAt time.Duration // when the packet was sent that increased it

	ready        bool // a packet could have been sent at readyAt
	readyAt      time.Duration
	appLimitedTo int // deliveries up to here were limited by the application

	queuedRounds, drainedRounds int     // consecutive rounds with and without a queue
	filledPipe                  bool    // the path delivers no more
	fullRate                    float64 // the rate when it last grew
	fullRounds                  int     // rounds since then
}

// checkpoint is the state when Down began.
type checkpoint struct {
	window    int // how much of the window was in use
	rtt       time.Duration
	rate      float64
	bandwidth [2]float64
}

// New returns a sender for packets of up to size bytes. rtt is the round-trip time, or zero if it
// is unknown.
func New(now time.Duration, size int, rtt time.Duration) *Sender {
	s := &Sender{
		pacer:       pacer{packet: size, budget: float64(burst * size), last: now},
		sentPackets: newSentPackets(), pathModel: pathModel{minRTT: rtt, srtt: rtt, rttWindow: [2]span{{rtt, rtt}}, rttWindowAt: now, floorAt: now},
		phaseSince: now, window: initialWindow * size, deliveredAt: now, firstSentAt: now,
	}
	s.rate = gains[Startup] * float64(s.window) / max(rtt, time.Millisecond).Seconds()
	return s
}

// SetPacketSize sets the size of full packets.
func (s *Sender) SetPacketSize(size int) { s.packet = size }

// Window returns how many bytes can be in flight.
func (s *Sender) Window() int {
	if s.pauseWindow > 0 {
		return min(s.window, max(s.pauseWindow, minWindow*s.packet))
	}
	return s.window
}

// CanSend reports whether the window has room.
func (s *Sender) CanSend(inFlight int) bool {
	s.inFlight = inFlight
	if inFlight < s.Window() {
		return true
	}
	s.ready = false
	return false
}

// Paced reports whether the next packet can be sent. A caller that then sends nothing has run out
// of data.
func (s *Sender) Paced(now time.Duration) bool {
	if now < s.pausedUntil || !s.allows(now) {
		s.ready = false
		return false
	}
	if !s.ready {
		s.ready, s.readyAt = true, now
	}
	return true
}

// Next returns when the next packet can be sent; zero = now.
func (s *Sender) Next() time.Duration { return max(s.next(), s.pausedUntil) }

// Sent is called for each packet that counts as in flight.
func (s *Sender) Sent(now time.Duration, number int64, size int) {
	if s.inFlight <= 0 {
		s.firstSentAt, s.deliveredAt = now, now
	}
	if s.ready && now-s.readyAt > time.Millisecond {
		s.appLimitedTo = max(1, s.delivered+s.inFlight)
	}
	s.ready = false
	s.spend(now, size)
	s.inFlight += size
	s.mostInFlight = max(s.mostInFlight, s.inFlight)
	s.put(packetState{
		number: number, size: size, sentAt: now, firstSentAt: s.firstSentAt, deliveredAt: s.deliveredAt, delivered: s.delivered,
		limited: s.appLimitedTo > 0, pushed: s.uses(detectOwnDrops) && s.pushing(now),
	})
}

// Lost is called for each packet that is considered lost.
func (s *Sender) Lost(number int64) {
	p, ok := s.take(number)
	if !ok {
		return
	}
	s.inFlight -= p.size
	s.lost += p.size
	s.totalLost += p.size
	rank := s.rank(p)
	switch {
	case rank < randomLossRank:
		s.randomLoss += p.size
	case rank >= dropRank && !p.pushed:
		s.peak += p.size
	}
	// A full queue has probably dropped it if round trips are long. Radio and bad cables lose packets independently
	// of the queue. In Compete every loss counts, as it does for the downloads.
	if s.phase == Compete || s.high >= 4 {
		s.dropped += p.size
		s.yield(number)
	}
}

// Marked is called for packets that a queue has marked instead of dropping them (RFC 3168).
func (s *Sender) Marked(packets int) {
	s.dropped += packets * s.packet
	s.yield(s.largest)
}

// Acked is called for each packet that has arrived. inFlight is the amount in flight before the
// acknowledgement, rtt the measured round-trip time, or zero.
func (s *Sender) Acked(now time.Duration, number int64, size, inFlight int, rtt time.Duration) {
	p, ok := s.take(number)
	if !ok {
		return
	}
	s.arrived(number, max(s.latest[0], rtt))
	s.inFlight -= size
	s.delivered += size
	s.acked += size
	s.deliveredAt, s.firstSentAt = now, p.sentAt
	if s.delivered > s.appLimitedTo {
		s.appLimitedTo = 0
	}
	if rtt > 0 {
		s.pathModel.observe(now, rtt)
		s.crossTrafficDetector.observe(rtt)
		s.jitterEstimator.observe(now, rtt, max(minWait, s.serialization))
		s.bottleneckEstimator.observe(ack{
			at: now, sentAt: p.sentAt, rtt: rtt, queue: rtt - s.minRTT, delivered: s.delivered, lost: s.totalLost,
			bloated: s.bloated(rtt), free: p.limited && s.phase != Compete,
		})
		if s.shortest == 0 || rtt < s.shortest {
			s.shortest = rtt
		}
	}
	s.sample(now, p)
	s.ackAggregation.observe(now, size, s.bw(), s.window)
	if p.delivered >= s.round.end {
		s.endRound(now)
	}
	s.transition(now, s.overuseEvent(now))
	if s.phase == Compete {
		s.competedAt = now
	}
	s.transition(now, s.progressEvent(now))
	s.grow(now, size, inFlight)
}

// sample updates the bandwidth with what was delivered since p was sent, if that is meaningful
// (draft-ietf-ccwg-bbr, section 4.1).
func (s *Sender) sample(now time.Duration, p packetState) {
	s.round.limited = s.round.limited || p.limited
	span := max(p.sentAt-p.firstSentAt, now-p.deliveredAt)
	if span <= 0 || span < s.minRTT {
		return
	}
	rate := float64(s.delivered-p.delivered) / span.Seconds()
	if rate > s.fastest {
		s.fastest = rate
		s.held = now-p.deliveredAt > p.sentAt-p.firstSentAt+s.noise()/2
	}
	if !p.limited || rate >= s.bw() {
		s.bandwidth[0] = max(s.bandwidth[0], rate)
	}
}
