package capacity

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

const (
	tick     = 100 * time.Millisecond
	flowRate = 1_000_000
)

// link is a model: equal flows share it fairly, and as many of them use it as the estimator admits.
type link struct {
	Estimator
	now      time.Time
	offered  int     // flows that would rather use this link
	width    uint64  // in bit/s
	backlog  float64 // of each flow, in seconds
	leftover uint64  // what still arrives for flows that have left, in bit/s

	upstream float64 // if not 0, the share of its rate that a bottleneck further upstream leaves each flow
	foreign  bool
}

func newLink() *link { return &link{now: time.Unix(1e9, 0), offered: 100, width: 1000 * flowRate} }

func (l *link) flows() int {
	if l.Capacity() == 0 {
		return l.offered
	}
	return min(l.offered, int(percent(l.Capacity(), AdmitBelow)/flowRate))
}

// run returns how many times a flow has moved, and the longest backlog.
func (l *link) run(d time.Duration) (moves int, worst float64) {
	for range d / tick {
		n := l.flows()
		speed := float64(l.width) / flowRate / float64(max(n, 1))
		if l.upstream > 0 {
			speed = l.upstream
		}
		sent := min(l.backlog+tick.Seconds(), speed*tick.Seconds())
		l.backlog = min(l.backlog+tick.Seconds()-sent, 5)
		s := Sample{Bits: uint64(sent * flowRate * float64(n)), WireTime: tick, Strained: l.backlog > 0 && l.upstream == 0}
		s.WireBits = s.Bits + l.leftover/uint64(time.Second/tick)
		for range n {
			s.Flows = append(s.Flows, Flow{Rate: flowRate, Delay: time.Duration(l.backlog * float64(time.Second)), Foreign: l.foreign})
		}
		l.now = l.now.Add(tick)
		l.Take(l.now, s)
		moves += max(n-l.flows(), l.flows()-n)
		worst = max(worst, l.backlog)
	}
	return moves, worst
}

func TestShedsOnceAndComesBack(t *testing.T) {
	testtool.Slow(t)
	l := newLink()
	l.run(time.Minute)
	l.width = 60 * flowRate
	if moves, _ := l.run(1500 * time.Millisecond); moves < 40 || moves > 50 {
		t.Fatalf("%d of 100 flows have left a link that carries 60, want 40 to 50", moves)
	}
	if moves, _ := l.run(shortestHold); moves > 0 || l.backlog > 0 {
		t.Fatalf("%d more moves, and a backlog of %.1f s", moves, l.backlog)
	}
	if moves, worst := l.run(10 * time.Minute); moves > 70 || worst > 1 {
		t.Errorf("%d moves in ten minutes of trials, and a backlog of up to %.1f s", moves, worst)
	}
	for phase := range 20 { // the link can recover at any point of a trial
		l.run(10 * time.Second)
		recovered := *l
		recovered.width = 1000 * flowRate
		recovered.run(5 * time.Minute)
		if recovered.flows() < l.offered {
			t.Errorf("phase %d: %d flows five minutes after the link has recovered", phase, recovered.flows())
		}
	}
}

// TestRaiseShowsOnALinkWithRoom: far more flows have left than had to. The table lets them return only when the capacity
// rises, so it must do that although the next step fits already.
func TestRaiseShowsOnALinkWithRoom(t *testing.T) {
	l := newLink()
	l.width = 60 * flowRate
	for l.Capacity() == 0 {
		l.run(tick)
	}
	l.offered = 5
	l.run(2 * drainTime)
	for trial := range 2 {
		before := l.Capacity()
		if l.run(shortestHold); l.Capacity() <= before {
			t.Errorf("trial %d: the capacity is %d after %d", trial+1, l.Capacity(), before)
		}
	}
}

// onTrial returns a link for two flows, to which the second has just returned.
func onTrial() *link {
	l := newLink()
	l.offered, l.width = 4, 2*flowRate
	for l.step == 0 {
		l.run(tick)
	}
	return l
}

// stutter lets the link's flows be delayed for a moment, once in each period. It ends early if the capacity changes.
func (l *link) stutter(lasts, period, delay time.Duration) {
	for before, since := l.Capacity(), time.Duration(0); since < lasts && l.Capacity() == before; since += tick {
		f := Flow{Rate: flowRate}
		if since%period < measureTime-tick {
			f.Delay = delay
		}
		if since%period > 0 { // the delay grows while it lasts
			f.Delay += f.Delay / 4
		}
		l.now = l.now.Add(tick)
		l.Take(l.now, lagging(l.flows(), f, l.width))
	}
}

// TestTrialThatFillsTheLinkFails: a link that is filled exactly has no growing backlog. Its flows fall behind in each group, and
// catch up before a measurement is over.
func TestTrialThatFillsTheLinkFails(t *testing.T) {
	l := onTrial()
	if l.flows() != 2 {
		t.Fatalf("the trial has %d flows, want 2", l.flows())
	}
	if l.stutter(2*time.Second, time.Second, slowAbove); l.flows() != 1 {
		t.Errorf("%d flows after they have been slow twice in a row, want 1", l.flows())
	}
}

// TestTrialOutlastsHiccups: lag that is rare or slight neither ends a trial nor holds up the next.
func TestTrialOutlastsHiccups(t *testing.T) {
	for name, c := range map[string]struct{ period, delay time.Duration }{
		"rare":   {5 * time.Second, slowAbove},
		"slight": {time.Second, laggingAbove + tick},
	} {
		l := onTrial()
		before := l.Capacity()
		if l.stutter(shortestHold+time.Second, c.period, c.delay); l.Capacity() <= before {
			t.Errorf("%s lag: the capacity is %d after %d, want a raise", name, l.Capacity(), before)
		}
	}
}

func TestSlowMomentIsCorrected(t *testing.T) {
	l := newLink()
	l.width = 20 * flowRate
	for l.Capacity() == 0 {
		l.run(tick)
	}
	l.width, l.leftover = 70*flowRate, 40*flowRate
	l.run(time.Second)
	l.leftover = 0
	l.run(drainTime)
	if n := l.flows(); n < 40 || n > 70 {
		t.Errorf("%d flows on a link that carried 20 for a moment, and 70 since", n)
	}
}

// lagging returns a sample of a strained link whose flows have the same delay, and which delivers a rate in bit/s.
func lagging(flows int, f Flow, rate uint64) Sample {
	bits := rate / uint64(time.Second/tick)
	return Sample{Bits: bits, WireBits: bits, WireTime: tick, Flows: slices.Repeat([]Flow{f}, flows), Strained: true}
}

// TestIdleLinkGetsTimeToSpeedUp: eight flows move to a link that carries ten, but whose sender begins slowly.
func TestIdleLinkGetsTimeToSpeedUp(t *testing.T) {
	var e Estimator
	backlog := 300 * time.Millisecond
	for since := time.Duration(0); backlog > 0; since += tick {
		rate := uint64(10 * flowRate)
		if since < 700*time.Millisecond {
			rate = 4 * flowRate
		}
		backlog += tick - tick*time.Duration(rate)/(8*flowRate)
		e.Take(time.Unix(1e9, 0).Add(since), lagging(8, Flow{Rate: flowRate, Delay: backlog, Moved: since < MoveTime}, rate))
		if c := e.Capacity(); c > 0 {
			t.Fatalf("a capacity of %d after %v, on a link that is not too narrow", c, since)
		}
	}
}

// TestBurstMustDrainInTime: new flows fall further behind, on a link that delivers more than they need.
func TestBurstMustDrainInTime(t *testing.T) {
	for width, wantFull := range map[uint64]bool{54 * flowRate: true, 75 * flowRate: false} {
		var e Estimator
		for delay := 200 * time.Millisecond; delay < 1500*time.Millisecond; delay += tick {
			e.Take(time.Unix(1e9, 0).Add(delay), lagging(50, Flow{Rate: flowRate, Delay: delay, New: true}, width))
		}
		if full := e.Capacity() > 0; full != wantFull {
			t.Errorf("a link for %d flows with 50: full = %v, want %v", width/flowRate, full, wantFull)
		}
	}
}

// TestCapacityLeavesRoomForTheBacklog: a link delivers just what its flows need, and they are two seconds behind.
func TestCapacityLeavesRoomForTheBacklog(t *testing.T) {
	const width = 60 * flowRate
	var e Estimator
	for delay := 1500 * time.Millisecond; e.Capacity() == 0 && delay < 3*time.Second; delay += tick {
		e.Take(time.Unix(1e9, 0).Add(delay), lagging(60, Flow{Rate: flowRate, Delay: delay}, width))
	}
	if admitted := percent(e.Capacity(), AdmitBelow); admitted < 35*flowRate || admitted > 45*flowRate {
		t.Errorf("%d bit/s are admitted, want about two thirds of %d", admitted, width)
	}
	if e.Throughput() != width {
		t.Errorf("the throughput is %d bit/s, want %d", e.Throughput(), width)
	}
}

// TestDataThatWaitsIsDelivered: the link carries more than its flows need, but most of that waits for packets that were lost.
func TestDataThatWaitsIsDelivered(t *testing.T) {
	var e Estimator
	for since := time.Duration(0); since < time.Second; since += tick {
		s := lagging(4, Flow{Rate: flowRate, Delay: 200*time.Millisecond + since/2, New: true}, 6*flowRate)
		s.Bits /= 3
		if e.Take(time.Unix(1e9, 0).Add(since), s); e.Capacity() > 0 {
			t.Fatalf("a capacity of %d after %v, on a link that is not too narrow", e.Capacity(), since)
		}
	}
}

// TestRepairedLossIsNoDelivery: flows get at once what has waited for a lost packet, although it crossed the link earlier.
func TestRepairedLossIsNoDelivery(t *testing.T) {
	const width = 6 * flowRate
	var e Estimator
	for i := range 2 * time.Second / tick {
		s := lagging(10, Flow{Rate: flowRate, Delay: time.Second + i*tick}, width)
		if i == 2 {
			s.Bits *= 3
		}
		e.Take(time.Unix(1e9, 0).Add(i*tick), s)
	}
	if c := e.Capacity(); c == 0 || c > width {
		t.Errorf("a capacity of %d, on a link that carries %d", c, width)
	}
	if got, most := e.Throughput(), percent(width, 103); got > most {
		t.Errorf("a throughput of %d, although even full packets bring no more than %d", got, most)
	}
}

// TestLargeFramesCountInFull: the headers of large frames take less than flows allow for them. A link then carries flows whose
// rates add up to more than its own.
func TestLargeFramesCountInFull(t *testing.T) {
	const width, carried = 100 * flowRate, 102 * flowRate
	var e Estimator
	for delay := time.Second; e.Capacity() == 0 && delay < 3*time.Second; delay += tick {
		s := lagging(150, Flow{Rate: flowRate, Delay: delay}, carried)
		s.WireBits = width / uint64(time.Second/tick)
		e.Take(time.Unix(1e9, 0).Add(delay), s)
	}
	if !near(e.Throughput(), carried) {
		t.Errorf("the throughput is %d bit/s, want %d", e.Throughput(), carried)
	}
}

// TestTimingOfProbesDoesNotMatter: two probes count the wire for each sample, and the second is due at about the same time as
// the sample. Whether it comes just before or just after must not change what the link is thought to carry.
func TestTimingOfProbesDoesNotMatter(t *testing.T) {
	const width, probeEvery = 6 * flowRate, tick / 2
	// A burst follows a repaired loss, and makes the wire's count the upper limit. Without one, it is the lower limit.
	for _, received := range []uint64{width / 2, 2 * width} {
		measure := func(isLate func(sample int) bool) (capacity, throughput uint64) {
			var e Estimator
			var counted time.Duration
			for i := range int(drainTime / tick) {
				since := time.Duration(i+1) * tick
				s := lagging(10, Flow{Rate: flowRate, Delay: time.Second + since}, received)
				s.WireTime = since - counted
				if isLate(i) {
					s.WireTime -= probeEvery
				}
				counted += s.WireTime
				s.WireBits = uint64(width * s.WireTime / time.Second)
				e.Take(time.Unix(1e9, 0).Add(since), s)
			}
			return e.Capacity(), e.Throughput()
		}
		wantCapacity, wantThroughput := measure(func(int) bool { return false })
		for late := range int(drainTime / tick) {
			capacity, throughput := measure(func(sample int) bool { return sample == late })
			if !near(capacity, wantCapacity) || !near(throughput, wantThroughput) {
				t.Errorf("flows get %d, and a probe misses sample %d: capacity %d and throughput %d, want %d and %d",
					received, late, capacity, throughput, wantCapacity, wantThroughput)
			}
		}
	}
}

// near reports whether two rates differ by no more than rounding.
func near(a, b uint64) bool { return max(a, b)-min(a, b) < 10 }

// TestBurstsOfALongLink: flow control lets a link with a round trip of a second deliver once a second.
func TestBurstsOfALongLink(t *testing.T) {
	const width, rtt = 6 * flowRate, time.Second
	for phase := range rtt / tick {
		var e Estimator
		for i := range 10 * time.Second / tick {
			s := Sample{WireTime: tick, RTT: rtt, Strained: true}
			if i%(rtt/tick) == phase {
				s.Bits, s.WireBits = width, width
			}
			for range 10 {
				s.Flows = append(s.Flows, Flow{Rate: flowRate, Delay: time.Second + i*tick})
			}
			e.Take(time.Unix(1e9, 0).Add(i*tick), s)
			if c := e.Capacity(); c > percent(width, 100+tolerance) || c > 0 && c < percent(width, 100-2*tolerance) {
				t.Fatalf("phase %d: a capacity of %d after %v, want about %d", phase, c, i*tick, width)
			}
		}
		if e.Capacity() == 0 {
			t.Errorf("phase %d: no capacity", phase)
		}
	}
}

func TestBottleneckUpstream(t *testing.T) {
	l := newLink()
	l.upstream = 0.6
	if moves, _ := l.run(10 * time.Minute); moves > 0 {
		t.Errorf("%d moves, although our own relays upstream would act", moves)
	}
	l = newLink()
	l.upstream, l.foreign = 0.6, true
	l.run(5 * time.Second)
	if l.flows() == l.offered {
		t.Error("no other route is tried behind a foreign relay")
	}
	l.run(time.Minute)
	if moves, _ := l.run(30 * time.Second); moves > 0 || l.flows() < l.offered || !l.Excused() {
		t.Errorf("%d flows and %d more moves, although shedding has not helped", l.flows(), moves)
	}
}

func TestSlowPublishersAreNoFullLink(t *testing.T) {
	late := Flow{Rate: flowRate, Delay: time.Second}
	for name, flows := range map[string][]Flow{
		"the largest flow": {{Rate: 2 * flowRate, Delay: time.Second}, {Rate: flowRate}},
		"two small flows":  {late, late, {Rate: 2 * flowRate}, {Rate: 2 * flowRate}},
		"surcharged flows": {{Rate: flowRate, Delay: time.Second, Surcharged: true}, {Rate: flowRate, Delay: time.Second, Surcharged: true}},
	} {
		if examine(flows, 2).lagging {
			t.Errorf("the lag of %s counts as a full link", name)
		}
	}
	if !examine([]Flow{{Rate: 1}, {Rate: 1}, {Rate: 1}, late, late}, 2).lagging {
		t.Error("the lag of the two largest flows does not count")
	}
}

func TestInvariants(t *testing.T) {
	for seed := range uint64(30) {
		random, l := rand.New(rand.NewPCG(seed, 0)), newLink()
		var fell, rose time.Time
		for range 20 {
			l.offered, l.width, l.upstream = random.IntN(30), uint64(1+random.IntN(40*flowRate)), float64(random.IntN(8)/7)*0.5
			l.foreign = random.IntN(2) == 0
			for range 1 + random.IntN(600) {
				before, was := l.Capacity(), l.state
				l.run(tick)
				switch after := l.Capacity(); {
				case after > 0 && (before == 0 || after < before):
					if l.backlog <= laggingAbove.Seconds() || l.now.Sub(fell) < drainTime {
						t.Fatalf("seed %d: the capacity falls after %v, at a backlog of %.2f s", seed, l.now.Sub(fell), l.backlog)
					}
					fell = l.now
				case after > before && was == steady:
					if l.now.Sub(rose) < shortestHold || l.now.Sub(fell) < shortestHold {
						t.Fatalf("seed %d: a raise %v after the last, and %v after a fall", seed, l.now.Sub(rose), l.now.Sub(fell))
					}
					rose = l.now
				}
			}
		}
		l.width, l.upstream = 1000*flowRate, 0
		l.run(15 * time.Minute)
		if l.Capacity() > 0 || l.Congested(l.now) {
			t.Errorf("seed %d: a wide link still has the capacity %d", seed, l.Capacity())
		}
	}
}
