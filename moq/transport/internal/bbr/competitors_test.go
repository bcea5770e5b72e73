package bbr

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"
)

// TestCubicResponse: with one loss in 1/p packets and a round trip of 100 ms, the average window is that of table 1
// in RFC 9438: as Reno's at 1e-3, and larger at 1e-4. The table leaves out fast convergence, which costs up to a fifth.
func TestCubicResponse(t *testing.T) {
	for every, want := range map[int64]float64{1000: 38, 10_000: 187} {
		c, number, sum := newCubic(), int64(0), 0.0
		c.srtt, c.window = 100*ms, int(want)*packet
		c.threshold = c.window
		for round := range 2000 {
			n := c.window / packet
			sum += float64(n)
			c.largest = number + int64(n)
			for i := range n {
				if number++; number%every == 0 {
					c.Lost(number)
				} else {
					c.Acked(time.Duration(round+1)*100*ms+time.Duration(i)*100*ms/time.Duration(n), number, packet, c.window, 100*ms)
				}
			}
		}
		if got := sum / 2000; math.Abs(got/want-1) > 0.2 {
			t.Errorf("one loss in %d: an average window of %.0f packets, want %v", every, got, want)
		}
	}
}

// TestBBRv1Alone: BBR fills a lossy path without filling its queue, and drains it every ten seconds.
func TestBBRv1Alone(t *testing.T) {
	p := newPath(40*ms, 10, 500*ms, 0.01)
	p.jitter = ms
	p.wander()
	b := newBBRv1(rand.New(rand.NewPCG(1, 1)))
	f := greedy(p, b, 0)
	p.run(2 * time.Second)
	p.watch()
	if got, queue := over(p, 20*time.Second, f)[0], p.meanQueue(); got < 9 || queue > 40*ms || b.probeRTTEnd == 0 {
		t.Errorf("%.1f of 10 Mbit/s with a queue of %v; the last ProbeRTT ended at %v", got, queue, b.probeRTTEnd)
	}
}
