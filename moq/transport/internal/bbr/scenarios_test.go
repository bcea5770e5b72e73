package bbr

import (
	"flag"
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

const sec = time.Second

// No constant of the controller was chosen, and no detector kept or deleted, with the results of the default seeds.
var firstSeed = flag.Uint64("seed", 6001, "the first seed of the simulated scenarios")

// bound is the range in which the mean of a metric has to be.
type bound struct {
	metric
	least, most float64
}

func atLeast(m metric, least float64) bound { return bound{m, least, math.Inf(1)} }
func atMost(m metric, most float64) bound   { return bound{m, 0, most} }

// expect simulates a scenario in a subtest. With -v it prints the figures of README.md.
func expect(t *testing.T, name string, c scenario, want ...bound) {
	t.Helper()
	testtool.SlowWithRace(t)
	seeds := 3
	if testtool.Long {
		seeds = 30
	}
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		got := c.run(*firstSeed, seeds)
		t.Logf("%d seeds\nmean    %v\nlowest  %v\nhighest %v", seeds, got.mean, got.lowest, got.highest)
		for _, b := range want {
			if !(got.mean[b.metric] >= b.least && got.mean[b.metric] <= b.most) {
				t.Errorf("%v is %.1f, want %v to %v", b.metric, got.mean[b.metric], b.least, b.most)
			}
		}
	})
}

// TestScenariosLossy has the rows of "Lossy networks" in bench/README.md, then links that are also narrow or have jitter.
func TestScenariosLossy(t *testing.T) {
	testtool.Slow(t)
	for _, row := range [][2]float64{{1.4, 0.5}, {1.4, 2}, {3, 0.5}, {3, 2}, {6, 0.1}, {6, 1}, {6, 5}} {
		for _, rtt := range []time.Duration{20 * ms, 80 * ms, 150 * ms} {
			expect(t, fmt.Sprintf("%vM,%v%%,%v", row[0], row[1], rtt),
				scenario{rtt: rtt, stream: row[0], loss: row[1] / 100, from: sec, to: 20 * sec},
				atLeast(onTime, 99), atMost(p95, 1000*(2*rtt+40*ms).Seconds()))
		}
	}
	for _, rtt := range []time.Duration{20 * ms, 150 * ms} {
		expect(t, fmt.Sprint("narrow,", rtt), scenario{link: 10, rtt: rtt, queue: 50 * ms, loss: 0.01, stream: 8, from: sec, to: 25 * sec},
			atLeast(onTime, 90))
		expect(t, fmt.Sprint("jitter,", rtt), scenario{link: 30, rtt: rtt, queue: 200 * ms, jitter: 30 * ms, loss: 0.05, stream: 6, from: sec, to: 20 * sec},
			atLeast(onTime, 75))
		expect(t, fmt.Sprint("bulk,", rtt), scenario{link: 10, rtt: rtt, queue: 100 * ms, loss: 0.02, from: 3 * sec, to: 20 * sec},
			atLeast(goodput, 90), atMost(queueWait, 25))
	}
	for _, c := range [][2]time.Duration{{20 * ms, 60 * ms}, {60 * ms, 60 * ms}, {120 * ms, 30 * ms}} {
		expect(t, fmt.Sprintf("radio,%v,jitter=%v", c[0], c[1]),
			scenario{link: 20, rtt: c[0], queue: 200 * ms, jitter: c[1], loss: 0.01, stream: 6, from: sec, to: 30 * sec}, atLeast(onTime, 70))
	}
}

// TestScenariosAlone: links without random loss that are slow, have a short queue, or change.
func TestScenariosAlone(t *testing.T) {
	for _, rtt := range []time.Duration{20 * ms, 150 * ms} {
		with := func(name string, c scenario, want ...bound) {
			c.rtt = rtt
			expect(t, fmt.Sprint(name, ",", rtt), c, want...)
		}
		with("bulk", scenario{link: 10, queue: 50 * ms, from: 3 * sec, to: 20 * sec}, atLeast(goodput, 95), atMost(lossRate, 0.5))
		with("slow", scenario{link: 1, queue: 500 * ms, from: 3 * sec, to: 30 * sec}, atLeast(goodput, 95), atMost(queueWait, 80))
		with("short queue", scenario{link: 10, queue: 30 * ms, stream: 8, from: sec, to: 20 * sec}, atLeast(onTime, 90))
		with("tiny queue", scenario{link: 4, queue: 10 * ms, stream: 3, from: 3 * sec, to: 20 * sec}, atLeast(goodput, 80), atMost(lossRate, 20))
		with("tiny queue, large stream", scenario{link: 4, queue: 10 * ms, stream: 6, from: 3 * sec, to: 20 * sec}, atLeast(goodput, 85), atMost(lossRate, 8))
		with("slower, short queue", scenario{link: 20, queue: 50 * ms, stream: 3, newLink: 2, from: changeAt, to: 15 * sec}, atLeast(goodput, 90), atMost(lossRate, 15))
		with("slower, deep queue", scenario{link: 20, queue: 2 * sec, stream: 3, newLink: 2, from: changeAt, to: 15 * sec}, atLeast(goodput, 90), atMost(queueWait, 100))
		with("slower, audio", scenario{link: 20, queue: 4 * sec, stream: 0.3, even: true, newLink: 0.2, from: changeAt, to: 20 * sec}, atLeast(goodput, 90), atMost(queueWait, 600))
		with("faster", scenario{link: 3, queue: 170 * ms, stream: 6, newLink: 10, from: changeAt + 2*sec, to: 12 * sec}, atLeast(goodput, 100))
	}
	expect(t, "longer", scenario{link: 10, rtt: 20 * ms, queue: 200 * ms, stream: 7, newRTT: 120 * ms, from: changeAt, to: 15 * sec}, atLeast(onTime, 90))
	expect(t, "Wi-Fi", scenario{link: 30, rtt: 2 * ms, queue: 100 * ms, batch: 20 * ms, from: 2 * sec, to: 6 * sec}, atLeast(goodput, 90))
}

// sharedPaths are round trips and queues of a link of 10 Mbit/s. The first two queues hold more than the path, the others a third or less.
var sharedPaths = [][2]time.Duration{{20 * ms, 50 * ms}, {40 * ms, 200 * ms}, {80 * ms, 20 * ms}, {150 * ms, 50 * ms}}

// TestScenariosShared: beside a download a small stream gets what it needs, and a large one about half of the link. The
// exception is BBRv1 at a short queue, which ignores the losses that it causes and leaves CUBIC as little.
func TestScenariosShared(t *testing.T) {
	testtool.Slow(t)
	for _, rival := range []string{"reno", "cubic", "bbr"} {
		if rival == "reno" && !testtool.Long { // paths_test.go has it on exact paths
			continue
		}
		for _, path := range sharedPaths {
			c := scenario{link: 10, rtt: path[0], queue: path[1], rival: rival, from: 10 * sec, to: 40 * sec}
			name := fmt.Sprintf("%s,%v,queue=%v,", rival, c.rtt, c.queue)
			small, large := []bound{atLeast(goodput, 90), atLeast(onTime, 70)}, bound{linkShare, 30, 70}
			if rival != "bbr" && c.queue == 200*ms { // a limit: on some seeds the stream yields as if it needed more than half
				small[1] = atLeast(onTime, 60)
			}
			if rival == "bbr" && c.queue < c.rtt {
				small, large = []bound{atLeast(linkShare, 3)}, atLeast(linkShare, 3)
				reference := c
				reference.sender = "cubic"
				expect(t, name+"cubic", reference, atMost(linkShare, 10))
			}
			c.stream = 3
			expect(t, name+"3M", c, small...)
			c.stream = 8
			expect(t, name+"8M", c, large)
			if c.stream = 0; testtool.Long {
				expect(t, name+"bulk", c, large)
			}
		}
	}
	half := bound{linkShare, 40, 70}
	expect(t, "ECN", scenario{link: 10, rtt: 80 * ms, queue: sec, mark: 50 * ms, rival: "cubic", from: 10 * sec, to: 40 * sec}, half, atMost(lossRate, 0))
	expect(t, "ECN on a long path", scenario{link: 10, rtt: 150 * ms, queue: sec, mark: 20 * ms, rival: "cubic", from: 10 * sec, to: 40 * sec},
		bound{linkShare, 40, 98}) // a limit: marks at a short queue are too rare to show the download
	expect(t, "lossy", scenario{link: 10, rtt: 20 * ms, queue: 200 * ms, loss: 0.003, stream: 12, rival: "cubic", from: 10 * sec, to: 35 * sec}, half)
	expect(t, "lossy with jitter", scenario{link: 10, rtt: 20 * ms, queue: 200 * ms, loss: 0.001, jitter: 30 * ms, stream: 12, rival: "reno", from: 15 * sec, to: 45 * sec}, half)
	expect(t, "two of ours", scenario{link: 10, rtt: 40 * ms, queue: 50 * ms, rival: "ours", from: 10 * sec, to: 30 * sec}, bound{linkShare, 40, 60})
	expect(t, "two streams", scenario{link: 10, rtt: 40 * ms, queue: 50 * ms, stream: 6, rival: "ours", rivalRate: 3, from: 3 * sec, to: 25 * sec}, atLeast(onTime, 99))
	expect(t, "page load", scenario{link: 4, rtt: 40 * ms, queue: sec, stream: 0.4, rival: "cubic", rivals: 5, rivalUntil: 8 * sec, from: sec, to: 12 * sec}, atLeast(goodput, 95))
	expect(t, "download ends", scenario{link: 10, rtt: 40 * ms, queue: 300 * ms, stream: 12, rival: "cubic", rivalUntil: 12 * sec, from: 15 * sec, to: 35 * sec},
		atLeast(goodput, 85), atMost(queueWait, 100))
}
