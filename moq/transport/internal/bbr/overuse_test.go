package bbr

import (
	"fmt"
	"math"
	"testing"
	"time"
)

// narrowed returns a path of 20 Mbit/s that has carried a stream for five seconds, and from now on has the given rate and queue.
func narrowed(rtt time.Duration, stream, key, mbit float64, queue time.Duration) (*path, *Sender) {
	p, s := newPath(rtt, 20, queue, 0), New(0, packet, rtt)
	newFlow(p, s).stream(stream, key, time.Minute)
	p.run(5 * time.Second)
	p.rate = mbit * 1e6 / 8
	p.queue = max(3*packet, int(p.rate*queue.Seconds()))
	return p, s
}

// TestChangedRateUnderAnyStream: within two seconds streams of any size, with key frames or without, find that
// their path has become too slow, and stop filling its queue.
func TestChangedRateUnderAnyStream(t *testing.T) {
	for _, stream := range []float64{0.064, 0.15, 0.3, 0.6, 1.4, 3, 6} {
		for _, key := range []float64{1, 4} {
			for _, share := range []float64{0.33, 0.5, 0.8} {
				for _, c := range []struct{ rtt, queue time.Duration }{
					{20 * ms, 500 * ms}, {100 * ms, 500 * ms}, {20 * ms, 2 * time.Second}, {100 * ms, 2 * time.Second},
				} {
					t.Run(fmt.Sprintf("%v Mbit/s, key %v, share %v, %v, a queue of %v", stream, key, share, c.rtt, c.queue), func(t *testing.T) {
						p, s := narrowed(c.rtt, stream, key, share*stream, c.queue)
						estimate := func() float64 { return float64(s.Estimate()) / p.rate }
						for math.Abs(estimate()-1) > 0.15 && p.now < 7*time.Second {
							p.run(p.now + 50*ms)
						}
						if math.Abs(estimate()-1) > 0.15 {
							t.Errorf("after 2 s the estimate is %.2f times the rate", estimate())
						}
						mean := 0.0
						for range 50 {
							p.run(p.now + 100*ms)
							mean += estimate() / 50
						}
						if math.Abs(mean-1) > 0.15 {
							t.Errorf("in the next 5 s it is %.2f times the rate", mean)
						}
						p.watch()
						p.run(p.now + 5*time.Second)
						// A dozen packets are a long queue on a very slow link.
						if waited := p.meanQueue().Seconds(); waited > 0.1+3*minWindow*packet/p.rate {
							t.Errorf("packets then wait for %.2f s", waited)
						}
					})
				}
			}
		}
	}
}

// TestEvenStreamOnAVaryingPath: a stream of equal frames does not go on flooding a slow link whose rate varies, as radio does.
func TestEvenStreamOnAVaryingPath(t *testing.T) {
	for _, share := range []float64{0.5, 0.8} {
		for _, varies := range []float64{0.2, 0.5} {
			p, _ := narrowed(60*ms, 0.3, 1, share*0.3, 4*time.Second)
			p.watch()
			for mean := p.rate; p.now < 25*time.Second; p.run(p.now + 300*ms) {
				p.rate = mean * (1 + varies*(2*p.rand.Float64()-1))
			}
			if waited := p.meanQueue(); waited > time.Second {
				t.Errorf("a share of %v that varies by %v: packets wait for %v", share, varies, waited)
			}
		}
	}
}

// TestEvenStreamOnASlowPath: a stream of equal frames, such as sound, does not fill the deep queue of a path that is too slow for it.
func TestEvenStreamOnASlowPath(t *testing.T) {
	for _, rtt := range []time.Duration{20 * ms, 100 * ms} {
		for _, mbit := range []float64{0.15, 0.3, 0.6} {
			for _, share := range []float64{0.5, 0.65, 0.8} {
				p := newPath(rtt, share*mbit, 4*time.Second, 0)
				newFlow(p, New(0, packet, rtt)).stream(mbit, 1, time.Minute)
				var longest time.Duration
				for p.now < 15*time.Second {
					p.run(p.now + 100*ms)
					longest = max(longest, p.waiting())
				}
				if longest > 2*time.Second {
					t.Errorf("%v, %v Mbit/s, of which the path carries %v: packets wait for %v", rtt, mbit, share, longest)
				}
			}
		}
	}
}

// TestStreamBesideAPageLoad: downloads that start one after the other make a queue grow for seconds. A stream that needs little of
// the link loses no frame to them, and holds none back for long.
func TestStreamBesideAPageLoad(t *testing.T) {
	for stream, link := range map[float64]float64{0.3: 4, 1: 10, 2: 20} {
		for _, key := range []float64{1, 4} {
			for _, queue := range []time.Duration{500 * ms, time.Second} {
				for _, downloads := range []int{4, 6} {
					p, s := newPath(40*ms, link, queue, 0), New(0, packet, 40*ms)
					f := newFlow(p, s)
					f.stream(stream, key, time.Minute)
					for i := range downloads {
						greedy(p, newReno(), 5*time.Second+time.Duration(i)*300*ms)
					}
					var held time.Duration
					for p.now < 15*time.Second {
						p.run(p.now + 10*ms)
						held = max(held, f.held())
					}
					if arrived := inTime(f.latencies(), 3*time.Second); arrived < 1 || held > 500*ms {
						t.Errorf("%v Mbit/s, key %v, a queue of %v, %d downloads: %.1f %% of the frames arrive, and one was held for %v",
							stream, key, queue, downloads, 100*arrived, held)
					}
				}
			}
		}
	}
}

// TestTrickleIsNoMeasure: what a session without media gets through beside downloads says nothing about the path.
func TestTrickleIsNoMeasure(t *testing.T) {
	p, s := newPath(40*ms, 2, 2*time.Second, 0), New(0, packet, 40*ms)
	f := newFlow(p, s)
	f.live(1, 5*time.Second)
	p.run(5100 * ms)
	f.stream(0.008, 1, time.Minute)
	for range 4 {
		greedy(p, newReno(), 3*time.Second)
	}
	for p.now < 15*time.Second {
		if p.run(p.now + 10*ms); s.Estimate() < 1e6/8 {
			t.Fatalf("after %v the estimate is %d bytes a second", p.now, s.Estimate())
		}
	}
}

// TestEvenStreamBesideADownload: such a stream does not take a deep queue that a download fills for its own. On the slower link it needs a
// trial to tell, which delays frames a little.
func TestEvenStreamBesideADownload(t *testing.T) {
	for mbit, most := range map[float64]time.Duration{4: 0, 1: 300 * ms} {
		for _, rtt := range []time.Duration{20 * ms, 100 * ms} {
			for _, from := range []time.Duration{0, 500 * ms, 5 * time.Second} {
				p, s := newPath(rtt, mbit, 1200*ms, 0), New(0, packet, rtt)
				f := newFlow(p, s)
				f.stream(0.3, 1, time.Minute)
				greedy(p, newReno(), from)
				for p.now < 30*time.Second {
					p.run(p.now + 10*ms)
					if f.held() > most || s.phase == Down || most == 0 && s.pauseWindow > 0 {
						t.Errorf("%v Mbit/s, %v, a download from %v on: the stream seems too fast at %v", mbit, rtt, from, p.now)
						break
					}
				}
				if got := float64(s.Estimate()) * 8 / 1e6; got < 0.29 {
					t.Errorf("%v Mbit/s, %v, a download from %v on: the estimate stays at %.2f Mbit/s", mbit, rtt, from, got)
				}
			}
		}
	}
}

// TestStallIsNoFlood: a link that holds its packets for a while, as radio does between two cells, has not become slower.
func TestStallIsNoFlood(t *testing.T) {
	for at := 5 * time.Second; at < 5500*ms; at += 100 * ms { // a key frame may be in the queue
		p, s := newPath(150*ms, 2, 10*time.Second, 0), New(0, packet, 150*ms)
		newFlow(p, s).live(1.4, time.Minute)
		p.run(at)
		p.free = p.now + 2*time.Second
		lowest := s.Estimate()
		for ; p.now < 15*time.Second; p.run(p.now + 5*ms) {
			lowest = min(lowest, s.Estimate())
		}
		if mbit := float64(lowest) * 8 / 1e6; mbit < 1 {
			t.Errorf("after a stall at %v the estimate falls to %.2f of 2 Mbit/s", at, mbit)
		}
	}
}

// TestGrowingDelayIsNoDownload: a stream does not yield to anybody on a path that becomes longer by 200 ms within 2 s.
func TestGrowingDelayIsNoDownload(t *testing.T) {
	p := newPath(150*ms, 4, 2*time.Second, 0)
	f := newFlow(p, New(0, packet, 150*ms))
	f.stream(2.8, 1, time.Minute)
	for p.run(5 * time.Second); p.now < 7*time.Second; p.run(p.now + 10*ms) {
		p.oneWay += ms / 2
	}
	p.run(25 * time.Second)
	if got := inTime(f.latencies(), 500*ms); got < 0.75 {
		t.Errorf("%.1f %% of the frames came within 500 ms", 100*got)
	}
}

// TestTrialLeavesAnEstimate: here the pause empties the queue, and the burst after it starts the fit anew.
func TestTrialLeavesAnEstimate(t *testing.T) {
	p, s := narrowed(60*ms, 0.15, 4, 0.15*0.9416047209434346, 100*ms)
	for ; p.now < 15*time.Second; p.run(p.now + ms) {
		if s.Estimate() == 0 {
			t.Fatalf("no estimate at %v", p.now)
		}
	}
}
