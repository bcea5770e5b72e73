package bbr

import (
	"math/rand/v2"
	"testing"
	"time"
)

// TestShortPathWithBatches: Wi-Fi near the relay holds packets back for many round trips, which must not use up the window.
func TestShortPathWithBatches(t *testing.T) {
	for _, rtt := range []time.Duration{ms / 10, 2 * ms, 8 * ms} {
		for _, batch := range []time.Duration{10 * ms, 20 * ms} {
			p := newPath(rtt, 50, 100*ms, 0)
			p.batch = batch
			f := greedy(p, New(0, packet, rtt), 0)
			p.run(2 * time.Second)
			if got := over(p, 4*time.Second, f)[0]; got < 33 {
				t.Errorf("%v, batches every %v: %.1f of 50 Mbit/s", rtt, batch, got)
			}
		}
	}
}

// TestShortPathKeepsItsQueueShort: without batches, the window gains nothing that could fill a queue.
func TestShortPathKeepsItsQueueShort(t *testing.T) {
	for _, mbit := range []float64{5, 50} {
		p := newPath(2*ms, mbit, 200*ms, 0)
		f := greedy(p, New(0, packet, 2*ms), 0)
		p.run(2 * time.Second)
		p.watch()
		if got, queue := over(p, 6*time.Second, f)[0], p.meanQueue(); got < 0.9*mbit || queue > 20*ms {
			t.Errorf("%.1f of %v Mbit/s, with a queue of %v", got, mbit, queue)
		}
	}
}

// TestStarvedReceiver: a receiver on an overloaded host acknowledges late, but the path still carries the whole stream.
func TestStarvedReceiver(t *testing.T) {
	const mbit = 2
	for seed := range uint64(5) {
		p := newPath(ms/10, 40, 100*ms, 0)
		p.rand = rand.New(rand.NewPCG(*firstSeed+seed, 1))
		f := greedy(p, New(0, packet, ms/10), 0) // cached groups come first, and end Startup
		p.run(200 * ms)
		f.greedy = false
		f.live(mbit, time.Hour)
		p.run(sec)
		p.starve(300 * ms)
		if got := over(p, 40*sec, f)[0]; got < 0.97*mbit {
			t.Errorf("seed %d: %.2f of %d Mbit/s", *firstSeed+seed, got, mbit)
		}
	}
}
