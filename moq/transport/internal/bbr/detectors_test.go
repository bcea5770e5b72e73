package bbr

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// payoff returns what a detector gains, as a multiple of what it has to: 10 points, 3 points of loss, or a third of the
// queue. For the share of a link, less is better.
func payoff(m metric, with, without float64) float64 {
	switch m {
	case lossRate:
		return (without - with) / 3
	case queueWait:
		return 3 * (without - with) / without
	case linkShare:
		return (without - with) / 10
	}
	return (with - without) / 10
}

// TestDetectorsPay switches each detector off in the scenario that it is there for, and compares the means over the same
// seeds. With -v it prints the table of README.md.
func TestDetectorsPay(t *testing.T) {
	testtool.Slow(t)
	seeds, least := 8, 0.5 // half, as the mean of few runs varies
	if testtool.Long {
		seeds, least = 60, 1
	}
	lossyWithJitter := scenario{link: 30, rtt: 150 * ms, queue: 200 * ms, jitter: 30 * ms, loss: 0.05, stream: 6, from: sec, to: 20 * sec}
	shortQueue := scenario{link: 10, rtt: 150 * ms, queue: 30 * ms, stream: 8, from: sec, to: 20 * sec}
	for d, c := range [detectors]struct {
		name string
		metric
		scenario
	}{
		detectCrossTraffic: {"cross traffic", linkShare,
			scenario{link: 10, rtt: 80 * ms, queue: 20 * ms, stream: 8, rival: "cubic", from: 10 * sec, to: 25 * sec}},
		detectOwnDrops: {"own drops", goodput,
			scenario{link: 4, rtt: 150 * ms, queue: 10 * ms, stream: 6, from: 3 * sec, to: 20 * sec}},
		detectLinkShare: {"link share", estimated,
			scenario{link: 10, rtt: 20 * ms, queue: 50 * ms, stream: 3, rival: "cubic", from: 10 * sec, to: 20 * sec}},
		detectContention: {"contention", linkShare,
			scenario{link: 10, rtt: 80 * ms, queue: sec, mark: 20 * ms, rival: "reno", from: 10 * sec, to: 40 * sec}},
		detectCompetitorGone: {"competitor gone", queueWait,
			scenario{link: 10, rtt: 40 * ms, queue: 300 * ms, stream: 12, rival: "cubic", rivalUntil: 12 * sec, from: 15 * sec, to: 35 * sec}},
		detectFittingStream: {"fitting stream", onTime,
			scenario{link: 10, rtt: 40 * ms, queue: 20 * ms, stream: 6, rival: "ours", rivalRate: 3, from: 3 * sec, to: 25 * sec}},
		detectQueueGrowth: {"queue growth", queueWait,
			scenario{link: 20, rtt: 20 * ms, queue: 2 * sec, stream: 3, newLink: 2, from: changeAt, to: 15 * sec}},
		detectOveruse: {"overuse", queueWait,
			scenario{link: 20, rtt: 20 * ms, queue: 4 * sec, stream: 0.3, even: true, newLink: 0.2, from: changeAt, to: 20 * sec}},
		detectSharedOveruse: {"shared overuse", goodput,
			scenario{link: 4, rtt: 40 * ms, queue: sec, stream: 0.4, rival: "cubic", rivals: 5, rivalUntil: 8 * sec, from: sec, to: 12 * sec}},
		detectRandomLoss: {"random loss", onTime, lossyWithJitter},
		detectHeavyLoss: {"heavy loss", lossRate,
			scenario{link: 20, rtt: 20 * ms, queue: 50 * ms, stream: 3, newLink: 2, from: changeAt, to: 15 * sec}},
		detectLossyLink: {"lossy link", goodput, lossyWithJitter},
		detectWireless: {"wireless", onTime,
			scenario{link: 20, rtt: 120 * ms, queue: 200 * ms, jitter: 30 * ms, loss: 0.01, stream: 6, from: sec, to: 30 * sec}},
		detectAggregation: {"aggregation", goodput,
			scenario{link: 30, rtt: 2 * ms, queue: 100 * ms, batch: 20 * ms, from: 2 * sec, to: 6 * sec}},
		detectSerialization: {"serialization", queueWait,
			scenario{link: 0.5, rtt: 60 * ms, queue: 500 * ms, from: 3 * sec, to: 30 * sec}},
		detectLongerPath: {"longer path", goodput,
			scenario{link: 10, rtt: 20 * ms, queue: 200 * ms, newRTT: 120 * ms, from: changeAt, to: 15 * sec}},
		detectSlowerInDown: {"slower in Down", lossRate,
			scenario{link: 10, rtt: 150 * ms, queue: 170 * ms, stream: 12, newLink: 3, from: changeAt + 1500*ms, to: changeAt + 3*sec}},
		detectBurstLoss:    {"burst loss", onTime, shortQueue},
		detectShallowQueue: {"shallow queue", onTime, shortQueue},
		detectProbeRoom: {"probe room", lossRate,
			scenario{link: 10, rtt: 150 * ms, queue: 50 * ms, from: 3 * sec, to: 20 * sec}},
	} {
		if c.name == "" {
			t.Fatalf("detector %d has no scenario", d)
		}
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			measure := func() float64 {
				if detector(d) == detectLossyLink { // it prevents a collapse in one run of twenty, which a mean hides
					return c.run(*firstSeed, 100).lowest[c.metric]
				}
				return c.run(*firstSeed, seeds).mean[c.metric]
			}
			with := measure()
			c.disabled = 1 << d
			without := measure()
			t.Logf("%v: %.1f with it, %.1f without", c.metric, with, without)
			if !(payoff(c.metric, with, without) >= least) {
				t.Error("it does not pay")
			}
		})
	}
}
