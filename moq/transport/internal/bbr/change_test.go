package bbr

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// foundAfter changes the rate of a path under a stream, and returns when two seconds begin in which the stream gets 70 % of
// what is possible and loses at most 5 %. That is the measure of "moqmesh bench path --then". seed varies the moment of the change.
func foundAfter(rtt time.Duration, stream, from, to float64, seed uint64) time.Duration {
	const step, steps = 500 * ms, 4
	p := newPath(rtt, from, 0, 0)
	p.queue, p.rand, p.jitter = 65_000, rand.New(rand.NewPCG(seed, 7)), time.Duration(1+seed%4*2)*ms
	p.wander()
	f := newFlow(p, New(0, packet, rtt))
	f.live(stream, time.Minute)
	p.run(10*time.Second + time.Duration(seed)*37*ms)
	p.rate = to * 1e6 / 8
	changed := p.now
	for good := 0; good < steps && p.now < changed+20*time.Second; {
		dropped, sent := p.dropped, f.next
		if good++; over(p, step, f)[0] < 0.7*min(to, stream) || float64(p.dropped-dropped) > 0.05*float64(f.next-sent) {
			good = 0
		}
	}
	return p.now - changed - steps*step
}

// TestChangedRateInAnyPhase: the new rate is found within two seconds, whatever the sender was doing when it changed.
func TestChangedRateInAnyPhase(t *testing.T) {
	testtool.Slow(t)
	t.Parallel()
	for link, streams := range map[[2]float64][]float64{{3, 10}: {6, 12}, {10, 3}: {4, 12}} {
		for _, rtt := range []time.Duration{80 * ms, 150 * ms} {
			for _, stream := range streams {
				for seed := range uint64(48) { // 1.8 s, more than a cycle of phases
					if after := foundAfter(rtt, stream, link[0], link[1], seed); after > 2*time.Second {
						t.Errorf("%v Mbit/s, %v, a stream of %v, seed %d: found after %v", link, rtt, stream, seed, after)
					}
				}
			}
		}
	}
}

// TestProbesAfterAPause: a stream that is too large for its path runs out of data for a moment. Its probes still fit the queue.
func TestProbesAfterAPause(t *testing.T) {
	p := newPath(150*ms, 10, 50*ms, 0)
	s := New(0, packet, 150*ms)
	f := greedy(p, s, 0)
	p.run(5 * time.Second)
	f.greedy = false
	p.run(p.now + 20*ms)
	f.greedy = true
	p.run(p.now + 400*ms)
	if !s.live(p.now) {
		t.Fatal("the pause went unnoticed")
	}
	dropped, sent := p.dropped, f.next
	p.run(p.now + 4*time.Second)
	if lost := float64(p.dropped-dropped) / float64(f.next-sent); lost > 0.005 {
		t.Errorf("%.1f %% of the packets are dropped", 100*lost)
	}
}

// TestLongerPathDuringAProbe: the sender does not fall back to its window from a time when the path was slower.
func TestLongerPathDuringAProbe(t *testing.T) {
	for _, longer := range []time.Duration{30 * ms, 50 * ms} {
		p, s := newPath(20*ms, 2, 200*ms, 0), New(0, packet, 20*ms)
		greedy(p, s, 0)
		p.run(3 * time.Second)
		p.queue = 1 << 20
		for p.rate < 20e6/8 { // too slowly for Startup, which would end with a back-off
			p.rate *= 1.1
			p.run(p.now + 1500*ms)
		}
		for p.run(p.now + 3*time.Second); s.phase != Up; {
			p.run(p.now + ms)
		}
		filled := s.bdp(1)
		p.oneWay = longer
		if p.run(p.now + time.Second); s.Window() < filled {
			t.Errorf("%v each way: a window of %d bytes, although the shorter path held %d", longer, s.Window(), filled)
		}
	}
}
