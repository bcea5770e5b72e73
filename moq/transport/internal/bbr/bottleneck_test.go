package bbr

import (
	"math"
	"testing"
	"time"
)

// TestBottleneck: a live stream learns how much of a link of 10 Mbit/s it takes, within a quarter, and whether it is alone there.
func TestBottleneck(t *testing.T) {
	for _, c := range []struct {
		mbit     float64
		queue    time.Duration
		download bool
	}{
		{3, 200 * ms, false}, {8, 200 * ms, false}, {6, 50 * ms, false},
		{1.4, 200 * ms, true}, {3, 200 * ms, true}, {3, 50 * ms, true}, {3, 20 * ms, true},
	} {
		p, s := newPath(80*ms, 10, c.queue, 0), New(0, packet, 80*ms)
		newFlow(p, s).live(c.mbit, time.Minute)
		if c.download {
			greedy(p, newReno(), time.Second)
		}
		for p.run(5 * time.Second); p.now < 20*time.Second; p.run(p.now + 730*ms) {
			if math.Abs(10*s.load()/c.mbit-1) > 0.25 || s.ownQueue() == c.download {
				t.Errorf("%+v, after %v: a load of %.2f and a drain of %.2f", c, p.now, s.load(), s.drainShare)
				break
			}
		}
	}
}

// TestLongerPathIsNoFlood: a longer path with jitter is not taken for a queue that a stream has filled.
func TestLongerPathIsNoFlood(t *testing.T) {
	p, s := newPath(20*ms, 30, 200*ms, 0), New(0, packet, 20*ms)
	p.jitter = 30 * ms
	p.wander()
	newFlow(p, s).live(3, time.Minute)
	p.after(3*time.Second, func() { p.oneWay = 50 * ms })
	for bloated := false; p.now < 10*time.Second; p.run(p.now + 10*ms) {
		bloated = bloated || s.bottleneckEstimator.last.bloated
		if s.queueGrowing() || p.now > 4*time.Second && !bloated {
			t.Fatalf("after %v: long round trips seen: %v; a load of %.2f and a drain of %.2f", p.now, bloated, s.load(), s.drainShare)
		}
	}
}
