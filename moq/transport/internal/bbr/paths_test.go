package bbr

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

const ms = time.Millisecond

// greedy returns a flow that always has more to send, from the given time on.
func greedy(p *path, c controller, from time.Duration) *flow {
	f := newFlow(p, c)
	f.greedy = true
	p.after(from, f.send)
	return f
}

// over simulates for d and returns what the flows have received, in Mbit/s.
func over(p *path, d time.Duration, flows ...*flow) []float64 {
	before := make([]int, len(flows))
	for i, f := range flows {
		before[i] = f.received
	}
	p.run(p.now + d)
	rates := make([]float64, len(flows))
	for i, f := range flows {
		rates[i] = float64(f.received-before[i]) * 8 / 1e6 / d.Seconds()
	}
	return rates
}

// inTime returns the share of frames that arrived within d.
func inTime(late []time.Duration, d time.Duration) float64 {
	n, _ := slices.BinarySearch(late, d+1)
	return float64(n) / float64(len(late))
}

// TestLossDoesNotDelayMedia: frames arrive in time over links that lose packets for other reasons
// than full queues, even if the path becomes longer or a radio link delays packets.
func TestLossDoesNotDelayMedia(t *testing.T) {
	for _, link := range []struct{ mbit, loss float64 }{
		{1.4, 0.005}, {1.4, 0.02}, {3, 0.005}, {3, 0.02}, {6, 0.001}, {6, 0.01}, {6, 0.05},
	} {
		for _, rtt := range []time.Duration{20 * ms, 80 * ms, 150 * ms} {
			for _, jitter := range []time.Duration{0, 30 * ms} {
				if jitter > 0 && (link.loss == 0.05 || rtt > 100*ms) {
					continue // a packet that is lost twice is late
				}
				t.Run(fmt.Sprintf("%v Mbit/s, loss %v, %v, jitter %v", link.mbit, link.loss, rtt, jitter), func(t *testing.T) {
					p := newPath(20*ms, 30, 200*ms, link.loss)
					if p.jitter = jitter; jitter > 0 {
						p.wander()
					}
					p.after(time.Second, func() { p.oneWay = rtt / 2 })
					f := newFlow(p, New(0, packet, 20*ms))
					f.live(link.mbit, 30*time.Second)
					p.run(33 * time.Second)
					if got := inTime(f.latencies(), 500*ms); got < 0.99 {
						t.Errorf("%.1f %% of the frames came within 500 ms", 100*got)
					}
				})
			}
		}
	}
}

// TestSharesWithReno: our sender and a download get fair shares, whichever started first, and the
// queue is no longer than between two downloads.
func TestSharesWithReno(t *testing.T) {
	for _, rtt := range []time.Duration{20 * ms, 40 * ms, 80 * ms} {
		play := func(first, second controller) (a, b float64, queue time.Duration) {
			p := newPath(rtt, 10, 50*ms, 0)
			f, g := greedy(p, first, 0), greedy(p, second, 3*time.Second)
			p.run(10 * time.Second)
			p.watch()
			rates := over(p, time.Minute, f, g)
			return rates[0], rates[1], p.meanQueue()
		}
		_, _, usual := play(newReno(), newReno())
		first, after, queue := play(New(0, packet, rtt), newReno())
		before, second, queue2 := play(newReno(), New(0, packet, rtt))
		for _, c := range []struct {
			who          string
			ours, theirs float64
			queue        time.Duration
		}{{"first", first, after, queue}, {"second", second, before, queue2}} {
			if ratio := c.ours / c.theirs; ratio < 0.7 || ratio > 1.5 {
				t.Errorf("%v, %s: %.1f beside %.1f Mbit/s", rtt, c.who, c.ours, c.theirs)
			}
			if c.queue > usual {
				t.Errorf("%v, %s: a queue of %v, between downloads it is %v", rtt, c.who, c.queue, usual)
			}
		}
	}
}

// TestMarksCountAsDrops: where a deep queue marks packets instead of dropping them, our sender and a
// download share the path without filling it.
func TestMarksCountAsDrops(t *testing.T) {
	for _, rtt := range []time.Duration{20 * ms, 40 * ms, 80 * ms} {
		p := newPath(rtt, 10, time.Second, 0)
		p.mark = 50 * ms
		f, g := greedy(p, New(0, packet, rtt), 0), greedy(p, newReno(), 3*time.Second)
		p.run(10 * time.Second)
		p.watch()
		r := over(p, time.Minute, f, g)
		if queue := p.meanQueue(); r[0]/r[1] < 0.7 || r[0]/r[1] > 1.5 || queue > p.mark || p.dropped > 0 {
			t.Errorf("%v: %.1f beside %.1f Mbit/s, with a queue of %v and %d packets dropped", rtt, r[0], r[1], queue, p.dropped)
		}
	}
}

// TestPictureBesideDownload: a stream that needs less than half of the path gets all it needs, and
// a download gets the rest.
func TestPictureBesideDownload(t *testing.T) {
	for _, c := range []struct{ rtt, queue time.Duration }{{20 * ms, 20 * ms}, {20 * ms, 100 * ms}, {40 * ms, 60 * ms}, {80 * ms, 60 * ms}} {
		p := newPath(c.rtt, 10, c.queue, 0)
		f, g := newFlow(p, New(0, packet, c.rtt)), greedy(p, newReno(), 3*time.Second)
		f.live(3, time.Minute)
		p.run(10 * time.Second)
		if rest := over(p, 50*time.Second, g)[0]; rest < 6.5 {
			t.Errorf("%+v: the download gets %.1f of 7 Mbit/s", c, rest)
		}
		p.run(65 * time.Second)
		if got := inTime(f.latencies(), 250*ms); got < 0.99 {
			t.Errorf("%+v: %.1f %% of the frames came within 250 ms", c, 100*got)
		}
	}
}

// TestLargePictureYields: a stream that needs more than half of a path leaves the other half to a
// download, although it does not fill the path all the time. The queue is not a packet longer than between two
// downloads.
func TestLargePictureYields(t *testing.T) {
	for _, rtt := range []time.Duration{20 * ms, 40 * ms, 80 * ms, 150 * ms} {
		for _, queue := range []time.Duration{10 * ms, 20 * ms, 30 * ms, 50 * ms, 100 * ms, 200 * ms} {
			if queue < rtt/10 {
				continue // a burst overflows such a queue before round trips show it
			}
			t.Run(fmt.Sprintf("%v with a queue of %v", rtt, queue), func(t *testing.T) {
				testtool.SlowUnless(t, rtt == 80*ms && queue == 50*ms)
				t.Parallel()
				beside := func(p *path, f *flow) ([]float64, time.Duration) {
					g := greedy(p, newReno(), 3*time.Second)
					p.run(15 * time.Second)
					p.watch()
					return over(p, time.Minute, f, g), p.meanQueue()
				}
				p := newPath(rtt, 10, queue, 0)
				_, usual := beside(p, greedy(p, newReno(), 0))
				for _, mbit := range []float64{6, 8, 12} {
					p := newPath(rtt, 10, queue, 0)
					f := newFlow(p, New(0, packet, rtt))
					f.live(mbit, 90*time.Second)
					r, waited := beside(p, f)
					if r[0]/r[1] < 0.7 || r[0]/r[1] > 1.5 {
						t.Errorf("%v Mbit/s get %.1f beside %.1f", mbit, r[0], r[1])
					}
					if waited > usual+ms { // a packet takes that long
						t.Errorf("%v Mbit/s: a queue of %v, between downloads it is %v", mbit, waited, usual)
					}
				}
			})
		}
	}
}

// TestLossIsNoDownload: a stream that takes most of a lossy link does not yield to anybody.
func TestLossIsNoDownload(t *testing.T) {
	for _, rtt := range []time.Duration{20 * ms, 80 * ms, 150 * ms} {
		for _, queue := range []time.Duration{50 * ms, 200 * ms} {
			p := newPath(rtt, 10, queue, 0.01)
			f := newFlow(p, New(0, packet, rtt))
			f.live(8, time.Minute)
			p.run(63 * time.Second)
			if got := inTime(f.latencies(), 500*ms); got < 0.99 {
				t.Errorf("%v with a queue of %v: %.1f %% of the frames came within 500 ms", rtt, queue, 100*got)
			}
		}
	}
}

// TestAloneOnASlowLink: a sender does not take its own queue for that of a download, which would fill it.
func TestAloneOnASlowLink(t *testing.T) {
	for _, rtt := range []time.Duration{20 * ms, 100 * ms} {
		for _, mbit := range []float64{1, 2, 5} {
			p := newPath(rtt, mbit, 500*ms, 0)
			p.jitter = ms
			p.wander()
			f := greedy(p, New(0, packet, rtt), 0)
			p.run(3 * time.Second)
			p.watch()
			got := over(p, 30*time.Second, f)[0]
			if queue := p.meanQueue(); got < 0.95*mbit || queue > 80*ms {
				t.Errorf("%v: %.2f of %v Mbit/s, with a queue of %v", rtt, got, mbit, queue)
			}
		}
	}
}

// TestProbesFitTheQueue: trying a higher rate does not overflow a queue of a third of the round trip.
func TestProbesFitTheQueue(t *testing.T) {
	for _, rtt := range []time.Duration{80 * ms, 150 * ms} {
		for _, mbit := range []float64{10, 30} {
			p := newPath(rtt, mbit, 50*ms, 0)
			f := greedy(p, New(0, packet, rtt), 0)
			p.run(5 * time.Second)
			dropped, sent := p.dropped, f.next
			got := over(p, 10*time.Second, f)[0]
			if lost := float64(p.dropped-dropped) / float64(f.next-sent); lost > 0.005 || got < 0.95*mbit {
				t.Errorf("%v: %.1f of %v Mbit/s, and %.1f %% of the packets are dropped", rtt, got, mbit, 100*lost)
			}
		}
	}
}

// TestProbesLeaveOutAQueue: a probe does not add its quarter to a queue that is there already.
func TestProbesLeaveOutAQueue(t *testing.T) {
	dropped := 0
	for _, rtt := range []time.Duration{130 * ms, 140 * ms, 150 * ms} {
		for _, mbit := range []float64{4, 4.5, 5, 5.5} {
			p := newPath(rtt, mbit, 50*ms, 0)
			greedy(p, New(0, packet, rtt), 0)
			p.run(5 * time.Second)
			p.dropped = 0
			p.run(25 * time.Second)
			dropped += p.dropped
		}
	}
	if dropped > 180 { // with the queue it is 266
		t.Errorf("%d packets are dropped", dropped)
	}
}

// TestProbesWithBatches: a a probe has room for packets that arrive in batches, and so finds a faster path.
func TestProbesWithBatches(t *testing.T) {
	for _, rtt := range []time.Duration{20 * ms, 40 * ms} {
		p := newPath(rtt, 15, 100*ms, 0)
		p.batch = 20 * ms
		f := greedy(p, New(0, packet, rtt), 0)
		p.run(8 * time.Second)
		p.rate, p.queue = 4*p.rate, 4*p.queue
		p.run(p.now + 2*time.Second)
		if got := over(p, 3*time.Second, f)[0]; got < 54 {
			t.Errorf("%v: %.1f of 60 Mbit/s", rtt, got)
		}
	}
}

// TestTwoSenders: two of our senders share a path fairly.
func TestTwoSenders(t *testing.T) {
	p := newPath(40*ms, 10, 50*ms, 0)
	f, g := greedy(p, New(0, packet, 40*ms), 0), greedy(p, New(0, packet, 40*ms), 3*time.Second)
	p.run(10 * time.Second)
	if r := over(p, time.Minute, f, g); r[0]/r[1] < 0.7 || r[0]/r[1] > 1.5 || r[0]+r[1] < 9 {
		t.Errorf("they get %.1f and %.1f of 10 Mbit/s", r[0], r[1])
	}
}

// TestChangedRate: two seconds after the rate of a path has changed the new one is used, and the
// queue is short.
func TestChangedRate(t *testing.T) {
	for _, rtt := range []time.Duration{20 * ms, 40 * ms, 100 * ms} {
		p := newPath(rtt, 20, 50*ms, 0)
		f := greedy(p, New(0, packet, rtt), 0)
		p.run(5 * time.Second)
		p.watch()
		for _, mbit := range []float64{5, 20} {
			p.rate = mbit * 1e6 / 8
			p.run(p.now + 2*time.Second)
			p.meanQueue()
			got := over(p, 4*time.Second, f)[0]
			if queue := p.meanQueue(); got < 0.9*mbit || queue > 50*ms {
				t.Errorf("%v: %.1f of %v Mbit/s, with a queue of %v", rtt, got, mbit, queue)
			}
		}
	}
}

// TestChangedRateUnderAStream: within two seconds a live stream finds that its path has become too slow, however
// deep the queue is, and empties it; and that the path is fast again.
func TestChangedRateUnderAStream(t *testing.T) {
	for _, rtt := range []time.Duration{20 * ms, 100 * ms} {
		for _, queue := range []time.Duration{50 * ms, 500 * ms, 2 * time.Second} {
			for _, mbit := range []float64{2.8, 2, 1} {
				t.Run(fmt.Sprintf("%v, a queue of %v, %v Mbit/s", rtt, queue, mbit), func(t *testing.T) {
					p, s := newPath(rtt, 20, queue, 0), New(0, packet, rtt)
					newFlow(p, s).live(3, time.Minute)
					p.watch()
					change := func(mbit float64) (found float64) {
						p.rate = mbit * 1e6 / 8
						p.queue = int(p.rate * queue.Seconds())
						p.run(p.now + 2*time.Second)
						p.meanQueue()
						return float64(s.Estimate()) * 8 / 1e6
					}
					p.run(5 * time.Second)
					if found := change(mbit); found < 0.85*mbit || found > 1.15*mbit {
						t.Errorf("the estimate is %.1f Mbit/s", found)
					}
					p.run(p.now + 8*time.Second)
					if waited := p.meanQueue(); waited > 60*ms {
						t.Errorf("packets wait for %v", waited)
					}
					if found := change(20); found < 3 {
						t.Errorf("at 20 Mbit/s again the estimate is %.1f", found)
					}
				})
			}
		}
	}
}

// TestLongerPath: a permanently longer round trip is not mistaken for a queue.
func TestLongerPath(t *testing.T) {
	p := newPath(20*ms, 20, 100*ms, 0)
	f := greedy(p, New(0, packet, 20*ms), 0)
	p.run(5 * time.Second)
	p.oneWay = 50 * ms
	p.run(8 * time.Second)
	if got := over(p, 5*time.Second, f)[0]; got < 17 {
		t.Errorf("%.1f of 20 Mbit/s", got)
	}
}

// TestLongerPathUnderAStream: nor by a stream that takes most of the link.
func TestLongerPathUnderAStream(t *testing.T) {
	for _, mbit := range []float64{3, 6, 7, 8} {
		for _, rtt := range []time.Duration{70 * ms, 150 * ms} {
			p := newPath(20*ms, 10, 200*ms, 0)
			f := newFlow(p, New(0, packet, 20*ms))
			f.live(mbit, 30*time.Second)
			p.after(5*time.Second, func() { p.oneWay = rtt / 2 })
			p.run(33 * time.Second)
			if got := inTime(f.latencies(), 250*ms); got < 0.99 {
				t.Errorf("%v Mbit/s, %v: %.1f %% of the frames came within 250 ms", mbit, rtt, 100*got)
			}
		}
	}
}

// TestTwoStreams: two streams that fit into a link both get through, although their bursts overflow its queue.
// If that is very short, the larger one is late now and then.
func TestTwoStreams(t *testing.T) {
	for _, c := range [][2]float64{{6, 3}, {7, 2}, {4, 4}} {
		for queue, least := range map[time.Duration]float64{20 * ms: 0.75, 30 * ms: 0.99, 50 * ms: 0.99} {
			for _, later := range []time.Duration{1000 * ms, 1110 * ms, 1250 * ms} {
				p := newPath(40*ms, 10, queue, 0)
				f, g := newFlow(p, New(0, packet, 40*ms)), newFlow(p, New(0, packet, 40*ms))
				f.live(c[0], 30*time.Second)
				p.after(later, func() { g.live(c[1], 30*time.Second) })
				p.run(33 * time.Second)
				if a, b := inTime(f.latencies(), 500*ms), inTime(g.latencies(), 500*ms); min(a, b) < least {
					t.Errorf("%v Mbit/s, %v apart, a queue of %v: %.0f and %.0f %% of the frames came within 500 ms", c, later, queue, 100*a, 100*b)
				}
			}
		}
	}
}

// TestLoweredBitrateStopsYielding: a viewer who changes to a picture that needs less than half of the link gets all of it,
// once what has piled up is sent.
func TestLoweredBitrateStopsYielding(t *testing.T) {
	for _, queue := range []time.Duration{50 * ms, 200 * ms, 500 * ms} {
		p, s := newPath(40*ms, 10, queue, 0), New(0, packet, 40*ms)
		f := newFlow(p, s)
		greedy(p, newReno(), 3*time.Second)
		f.live(8, 20*time.Second)
		p.run(20100 * ms)
		f.live(3, time.Minute)
		for p.run(32 * time.Second); p.now < 45*time.Second; p.run(p.now + 100*ms) {
			if s.phase == Compete {
				t.Errorf("a queue of %v: it still competes after %v", queue, p.now)
				break
			}
		}
	}
}

// TestPhases: alone on a path a sender goes through its phases in order.
func TestPhases(t *testing.T) {
	p := newPath(40*ms, 20, 100*ms, 0)
	s := New(0, packet, 40*ms)
	greedy(p, s, 0)
	var seen []Phase
	for p.now < 4*time.Second && len(seen) < 7 {
		if p.run(p.now + ms); len(seen) == 0 || seen[len(seen)-1] != s.Phase() {
			seen = append(seen, s.Phase())
		}
	}
	if want := []Phase{Startup, Down, Cruise, Up, Down, Cruise, Up}; !slices.Equal(seen, want) {
		t.Errorf("phases %v, want %v", seen, want)
	}
}
