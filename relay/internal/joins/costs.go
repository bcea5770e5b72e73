package joins

import (
	"math"
	"time"
)

// The things that take CPU time, as indexes of a vector.
const (
	perSecond    = iota // what the relay does anyway
	perViewer           // one viewer for one second
	perMegabyte         // sent to viewers
	perHandshake        // with all else that a join takes
	perRefusal          // of a client before its handshake
	kinds
)

type vector [kinds]float64

const (
	// firstHandshakeCost and firstRefusalCost are guesses, which the first crowd corrects within a second.
	firstHandshakeCost, firstRefusalCost = 2 * time.Millisecond, 100 * time.Microsecond
	// No machine takes less than leastHandshakeCost or more than mostHandshakeCost.
	leastHandshakeCost, mostHandshakeCost = 100 * time.Microsecond, 100 * time.Millisecond
	// A refusal takes from leastRefusalShare to mostRefusalShare of a handshake.
	leastRefusalShare, mostRefusalShare = 1.0 / 200, 1.0 / 4
	// An observation covers at least shortestObservation, since a join is spread over a few round trips. One that has
	// lasted for longestObservation, because work is still waiting, is discarded.
	shortestObservation, longestObservation = 500 * time.Millisecond, 5 * time.Second
	// In a second, each cost may drift by costDrift of itself, and the load by loadDrift of all CPUs for no reason at all.
	costDrift, loadDrift = 0.05, 0.01
	// outlier is the number of standard deviations beyond which an observation is implausible.
	outlier = 3
	// An observation is off by about noiseShare of itself, and by a step of the kernel's clock.
	noiseShare, clockStep = 0.04, 10 * time.Millisecond
)

// costs learns what joins cost on this machine. The kernel reports only the total CPU time, but the numbers of handshakes,
// refusals and viewers vary differently, so a regression can tell them apart. It is a Kalman filter, whose state is the
// cost of each kind in seconds.
type costs struct {
	cost       vector
	covariance [kinds]vector

	counts vector  // since the last observation
	used   float64 // the CPU time since the last observation, in seconds
}

// firstDoubt is the standard deviation of each cost before anything is known.
var firstDoubt = vector{1, 0.01, 0.1, 2 * firstHandshakeCost.Seconds(), 2 * firstRefusalCost.Seconds()}

func newCosts() costs {
	c := costs{cost: vector{perHandshake: firstHandshakeCost.Seconds(), perRefusal: firstRefusalCost.Seconds()}}
	for kind, doubt := range firstDoubt {
		c.covariance[kind][kind] = square(doubt)
	}
	together := firstDoubt[perHandshake] * firstDoubt[perRefusal] / 2 // a slow core is slow at both
	c.covariance[perHandshake][perRefusal], c.covariance[perRefusal][perHandshake] = together, together
	return c
}

func square(x float64) float64 { return x * x }

// handshake and refusal return plausible costs. The state itself must not be bounded, or the filter would make up for that
// with the other costs.
func (c *costs) handshake() time.Duration {
	return min(max(scale(time.Second, c.cost[perHandshake]), leastHandshakeCost), mostHandshakeCost)
}

func (c *costs) refusal() time.Duration {
	least, most := scale(c.handshake(), leastRefusalShare), scale(c.handshake(), mostRefusalShare)
	return min(max(scale(time.Second, c.cost[perRefusal]), least), most)
}

// doubt returns the standard deviation of the cost of a handshake.
func (c *costs) doubt() time.Duration {
	return scale(time.Second, math.Sqrt(max(c.covariance[perHandshake][perHandshake], 0)))
}

// add counts what has happened between two readings. While work is waiting, part of its cost is still to come, so nothing is
// learnt until it is done.
func (c *costs) add(counts vector, used time.Duration, cpus float64, waiting bool) {
	for kind, n := range counts {
		c.counts[kind] += n
	}
	c.used += used.Seconds()
	passed := scale(time.Second, c.counts[perSecond])
	if passed < shortestObservation || waiting && passed < longestObservation {
		return
	}
	c.drift(cpus)
	if !waiting {
		unfinished := counts[perHandshake] * c.handshake().Seconds() / 2
		c.correct(square(noiseShare*c.used+clockStep.Seconds()) + square(unfinished))
	}
	c.counts, c.used = vector{}, 0
}

// drift makes the costs less certain as time passes, within bounds.
func (c *costs) drift(cpus float64) {
	for kind, cost := range c.cost {
		spread := costDrift * cost
		if kind == perSecond {
			spread = loadDrift * cpus
		}
		if variance := &c.covariance[kind][kind]; *variance < square(max(cost/2, firstDoubt[kind]/2)) {
			*variance += square(spread) * c.counts[perSecond]
		}
	}
}

// predict returns how much more CPU time was used than the costs explain, the variance of that, and its covariance with
// each cost.
func (c *costs) predict(noiseVariance float64) (surprise, variance float64, gain vector) {
	surprise, variance = c.used, noiseVariance
	for i := range kinds {
		for j := range kinds {
			gain[i] += c.covariance[i][j] * c.counts[j]
		}
		surprise -= c.cost[i] * c.counts[i]
		variance += gain[i] * c.counts[i]
	}
	return surprise, variance, gain
}

// correct moves the costs towards explaining the CPU time that was used, each by how uncertain it is. What they cannot
// plausibly explain is other work that has begun or ended.
func (c *costs) correct(noiseVariance float64) {
	surprise, variance, gain := c.predict(noiseVariance)
	if square(surprise) > square(outlier)*variance {
		c.covariance[perSecond][perSecond] += square(surprise / c.counts[perSecond])
		surprise, variance, gain = c.predict(noiseVariance)
	}
	for i := range kinds {
		c.cost[i] += gain[i] * surprise / variance
		for j := range kinds {
			c.covariance[i][j] -= gain[i] * gain[j] / variance
		}
	}
}
