package bbr

import (
	"math/rand/v2"
	"testing"
	"time"
)

// TestRadioIsNoDownload: a stream that is alone on a link with loss and jitter catches up after its start, and stays live.
func TestRadioIsNoDownload(t *testing.T) {
	for _, c := range []struct{ rtt, jitter time.Duration }{{20 * ms, 60 * ms}, {60 * ms, 60 * ms}, {120 * ms, 30 * ms}} {
		for _, loss := range []float64{0.002, 0.01} {
			for seed := range uint64(2) {
				p := newPath(c.rtt, 20, 200*ms, loss)
				p.rand, p.jitter = rand.New(rand.NewPCG(seed, 7)), c.jitter
				p.wander()
				f := newFlow(p, New(0, packet, c.rtt))
				f.live(6, time.Minute)
				p.run(25 * time.Second)
				f.frames = nil
				p.run(40 * time.Second)
				if got := inTime(f.latencies(), 500*ms); got < 0.99 {
					t.Errorf("%v, jitter %v, loss %v, seed %d: %.1f %% of the later frames came within 500 ms", c.rtt, c.jitter, loss, seed, 100*got)
				}
			}
		}
	}
}

// TestSharesALossyLink: losses without jitter do not hide a download. The path is short, since on a
// longer one such losses keep Reno from its half.
func TestSharesALossyLink(t *testing.T) {
	for _, c := range []struct {
		queue, jitter time.Duration
		loss          float64
	}{{52 * ms, ms, 0.003}, {200 * ms, ms, 0.003}} {
		p := newPath(20*ms, 10, c.queue, c.loss)
		p.jitter = c.jitter
		p.wander()
		f := newFlow(p, New(0, packet, 20*ms))
		f.live(12, 2*time.Minute)
		download := greedy(p, newReno(), 0)
		p.run(15 * time.Second)
		if got := over(p, time.Minute, f, download); got[0] < 0.7*got[1] || got[0] > 1.5*got[1] {
			t.Errorf("a queue of %v, jitter %v: %.1f Mbit/s beside %.1f", c.queue, c.jitter, got[0], got[1])
		}
	}
}
