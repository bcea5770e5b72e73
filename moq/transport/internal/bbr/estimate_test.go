package bbr

import (
	"fmt"
	"testing"
	"time"
)

// TestEstimate: the bitrate of a narrow path is recognised, even by a stream that fits, and that of
// a wide one is higher.
func TestEstimate(t *testing.T) {
	for _, c := range []struct{ path, stream, loss, least, most float64 }{ // in Mbit/s; 0 = as much as possible
		{path: 20, least: 18, most: 21},
		{path: 20, loss: 0.01, least: 18, most: 21},
		{path: 5, least: 4.5, most: 5.5},
		{path: 20, stream: 3, least: 6, most: 32},
		{path: 20, stream: 3, loss: 0.02, least: 6, most: 32},
		{path: 4, stream: 3, least: 3.5, most: 4.4},
		{path: 2, stream: 3, least: 1.7, most: 2.2},
		{path: 2, stream: 3, loss: 0.01, least: 1.7, most: 2.2},
	} {
		for _, rtt := range []time.Duration{20 * ms, 80 * ms} {
			t.Run(fmt.Sprintf("%+v %v", c, rtt), func(t *testing.T) {
				p, s := newPath(rtt, c.path, 100*ms, c.loss), New(0, packet, rtt)
				if f := newFlow(p, s); c.stream > 0 {
					f.live(c.stream, time.Minute)
				} else {
					f.greedy = true
					f.send()
				}
				for range 40 {
					p.run(p.now + 500*ms)
					if got := float64(s.Estimate()) * 8 / 1e6; p.now > 2*time.Second && (got < c.least || got > c.most) {
						t.Fatalf("after %v: %.1f Mbit/s, want %v to %v", p.now, got, c.least, c.most)
					}
				}
			})
		}
	}
}

// Acknowledgements that were held up arrive close together, and make a sample that is faster than the link.
func TestEstimateFollowsBusyRounds(t *testing.T) {
	s := New(0, packet, 40*ms)
	s.limitEstimate(time.Second, 12_800)
	s.bandwidth, s.queuedRounds = [2]float64{15_200}, 4
	for _, c := range []struct{ round, want uint64 }{{12_000, 12_800}, {15_000, 15_000}} {
		s.roundRate = float64(c.round)
		if s.updateEstimate(2*time.Second, round{limited: true}); s.Estimate() != c.want {
			t.Errorf("after a round at %d bytes a second the estimate is %d, want %d", c.round, s.Estimate(), c.want)
		}
	}
}
