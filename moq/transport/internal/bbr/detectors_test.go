package bbr

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// pays reports whether a metric is clearly better with a detector than without: by 10 points, by 3 points of loss, or by
// a third of the queue. For the share of a link, less is better.
func pays(m metric, with, without float64) bool {
	switch m {
	case lossRate:
		return without-with >= 3
	case queueWait:
		return with <= without*2/3
	case linkShare:
		return without-with >= 10
	}
	return with-without >= 10
}

// TestDetectorsPay switches each detector off in the scenario that it is there for, and compares the means over the same
// seeds. With -v it prints the table of docs/congestion-control.md.
func TestDetectorsPay(t *testing.T) {
	testtool.Slow(t)
	seeds := 8
	if testtool.Long {
		seeds = 60
	}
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
		detectRandomLoss: {"random loss", onTime,
			scenario{link: 30, rtt: 150 * ms, queue: 200 * ms, jitter: 30 * ms, loss: 0.05, stream: 6, from: sec, to: 20 * sec}},
		detectHeavyLoss: {"heavy loss", lossRate,
			scenario{link: 20, rtt: 20 * ms, queue: 50 * ms, stream: 3, newLink: 2, from: changeAt, to: 15 * sec}},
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
			with := c.run(*firstSeed, seeds).mean[c.metric]
			c.disabled = 1 << d
			without := c.run(*firstSeed, seeds).mean[c.metric]
			t.Logf("%v: %.1f with it, %.1f without", c.metric, with, without)
			if !pays(c.metric, with, without) {
				t.Error("it does not pay")
			}
		})
	}
}
