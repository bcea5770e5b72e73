package bbr

import (
	"math/rand/v2"
	"slices"
	"time"
)

type bbrV1State int

const (
	v1Startup bbrV1State = iota
	v1Drain
	v1ProbeBW
	v1ProbeRTT
)

const (
	v1HighGain    = 2.885 // 2/ln 2
	v1MinWindow   = 4 * packet
	v1RTpropFor   = 10 * time.Second
	v1ProbeRTTFor = 200 * time.Millisecond
)

var v1Cycle = [...]float64{1.25, 0.75, 1, 1, 1, 1, 1, 1}

// bbrV1 is a download with BBR as in draft-cardwell-iccrg-bbr-congestion-control-00. It shares no code with [Sender].
// A download is never idle and the simulation reports no timeouts, so the rules for those are left out.
type bbrV1 struct {
	rand  *rand.Rand
	state bbrV1State

	sent                     map[int64]v1Packet
	largest                  int64
	inFlight, delivered      int
	deliveredAt, firstSentAt time.Duration
	appLimitedTo             int // samples up to here are application-limited, which ProbeRTT causes

	rates           [10]float64 // the highest of each of the last rounds
	round, roundEnd int
	rtProp          time.Duration
	rtPropAt        time.Duration
	filled          bool
	fullRate        float64
	fullRounds      int

	cycle        int
	cycleAt      time.Duration
	lost         bool // since the last acknowledgement
	probeRTTEnd  time.Duration
	probeRTTDone bool

	window, priorWindow int
	recovering          bool
	recoveryEnd         int64 // recovery ends when a later packet arrives
	conserveTo          int   // packet conservation lasts until this round
	rate                float64
	sendAt              time.Duration
}

type v1Packet struct {
	sentAt, firstSentAt, deliveredAt time.Duration
	delivered                        int
	limited                          bool
}

func newBBRv1(r *rand.Rand) *bbrV1 {
	return &bbrV1{rand: r, sent: map[int64]v1Packet{}, window: 10 * packet, rate: v1HighGain * 10 * packet / 0.001}
}

func (b *bbrV1) btlBw() float64 { return slices.Max(b.rates[:]) }

func (b *bbrV1) gains() (pacing, window float64) {
	switch b.state {
	case v1Startup:
		return v1HighGain, v1HighGain
	case v1Drain:
		return 1 / v1HighGain, v1HighGain
	case v1ProbeBW:
		return v1Cycle[b.cycle], 2
	}
	return 1, 1
}

// target is BBRInflight.
func (b *bbrV1) target(gain float64) int {
	quantum := 2 * packet
	if b.rate < 1.2e6/8 {
		quantum = packet
	} else if b.rate >= 24e6/8 {
		quantum = min(int(b.rate/1000), 64<<10)
	}
	return int(gain*b.btlBw()*b.rtProp.Seconds()) + 3*quantum
}

func (b *bbrV1) Sent(now time.Duration, number int64, size int) {
	if b.inFlight == 0 {
		b.firstSentAt, b.deliveredAt = now, now
	}
	b.sent[number] = v1Packet{now, b.firstSentAt, b.deliveredAt, b.delivered, b.delivered < b.appLimitedTo}
	b.largest, b.inFlight = number, b.inFlight+size
	b.sendAt = max(b.sendAt, now) + time.Duration(float64(size)/b.rate*1e9)
}

func (b *bbrV1) Acked(now time.Duration, number int64, size, inFlight int, rtt time.Duration) {
	p := b.sent[number]
	delete(b.sent, number)
	b.inFlight, b.delivered = b.inFlight-size, b.delivered+size
	b.deliveredAt, b.firstSentAt = now, p.sentAt
	newRound := p.delivered >= b.roundEnd
	if newRound {
		b.round, b.roundEnd = b.round+1, b.delivered
		b.rates[b.round%len(b.rates)] = 0
	}
	if span := max(p.sentAt-p.firstSentAt, now-p.deliveredAt); span >= b.rtProp {
		if rate := float64(b.delivered-p.delivered) / span.Seconds(); !p.limited || rate >= b.btlBw() {
			b.rates[b.round%len(b.rates)] = max(b.rates[b.round%len(b.rates)], rate)
		}
	}
	b.checkCycle(now, inFlight)
	if newRound && !b.filled && !p.limited {
		if b.fullRounds++; b.btlBw() >= 1.25*b.fullRate {
			b.fullRate, b.fullRounds = b.btlBw(), 0
		}
		b.filled = b.fullRounds >= 3
	}
	if b.state == v1Startup && b.filled {
		b.state = v1Drain
	}
	if b.state == v1Drain && b.inFlight <= b.target(1) {
		b.enterProbeBW(now)
	}
	expired := b.rtProp > 0 && now > b.rtPropAt+v1RTpropFor
	if rtt > 0 && (b.rtProp == 0 || rtt <= b.rtProp || expired) {
		b.rtProp, b.rtPropAt = rtt, now
	}
	b.checkProbeRTT(now, expired, newRound)
	b.control(number, size)
}

func (b *bbrV1) enterProbeBW(now time.Duration) {
	b.state, b.cycle, b.cycleAt = v1ProbeBW, (len(v1Cycle)-b.rand.IntN(7))%len(v1Cycle), now
}

func (b *bbrV1) checkCycle(now time.Duration, inFlight int) {
	gain, next := v1Cycle[b.cycle], now-b.cycleAt > b.rtProp
	if gain > 1 {
		next = next && (b.lost || inFlight >= b.target(gain))
	} else if gain < 1 {
		next = next || inFlight <= b.target(1)
	}
	if b.lost = false; next && b.state == v1ProbeBW {
		b.cycle, b.cycleAt = (b.cycle+1)%len(v1Cycle), now
	}
}

func (b *bbrV1) checkProbeRTT(now time.Duration, expired, newRound bool) {
	if expired && b.state != v1ProbeRTT {
		b.saveWindow()
		b.state, b.probeRTTEnd = v1ProbeRTT, 0
	}
	if b.state != v1ProbeRTT {
		return
	}
	b.appLimitedTo = b.delivered + b.inFlight
	if b.probeRTTEnd == 0 {
		if b.inFlight <= v1MinWindow {
			b.probeRTTEnd, b.probeRTTDone, b.roundEnd = now+v1ProbeRTTFor, false, b.delivered
		}
		return
	}
	if b.probeRTTDone = b.probeRTTDone || newRound; b.probeRTTDone && now > b.probeRTTEnd {
		b.rtPropAt, b.window, b.state = now, max(b.window, b.priorWindow), v1Startup
		if b.filled {
			b.enterProbeBW(now)
		}
	}
}

func (b *bbrV1) saveWindow() {
	if !b.recovering && b.state != v1ProbeRTT {
		b.priorWindow = 0
	}
	b.priorWindow = max(b.priorWindow, b.window)
}

// control is BBRSetPacingRate and BBRSetCwnd.
func (b *bbrV1) control(number int64, acked int) {
	pacing, window := b.gains()
	if rate := pacing * b.btlBw(); rate > 0 && (b.filled || rate > b.rate || b.round == 1) {
		b.rate = rate
	}
	if b.recovering && number > b.recoveryEnd {
		b.recovering, b.window = false, max(b.window, b.priorWindow)
	}
	switch target := b.target(window); {
	case b.recovering && b.round < b.conserveTo:
		b.window = max(b.window, b.inFlight+acked)
	case b.filled:
		b.window = max(min(b.window+acked, target), v1MinWindow)
	case b.window < target || b.delivered < 10*packet:
		b.window = max(b.window+acked, v1MinWindow)
	}
	if b.state == v1ProbeRTT {
		b.window = min(b.window, v1MinWindow)
	}
}

func (b *bbrV1) Lost(number int64) {
	delete(b.sent, number)
	b.inFlight, b.lost = b.inFlight-packet, true
	if b.recovering || number <= b.recoveryEnd {
		b.window = max(b.window-packet, packet)
		return
	}
	b.saveWindow()
	b.recovering, b.recoveryEnd, b.conserveTo = true, b.largest, b.round+1
	b.window = b.inFlight + packet
}

// Marked does nothing: this version of BBR ignores ECN.
func (b *bbrV1) Marked(int) {}

func (b *bbrV1) CanSend(inFlight int) bool {
	b.inFlight = inFlight
	return inFlight < b.window
}
func (b *bbrV1) Paced(now time.Duration) bool { return now >= b.sendAt }
func (b *bbrV1) Next() time.Duration          { return b.sendAt }
func (b *bbrV1) Window() int                  { return b.window }
