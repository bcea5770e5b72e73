package joins

import (
	"time"

	"github.com/moqmesh/moqmesh/admission"
)

const (
	// window is the time that a value of busy describes.
	window = time.Second
	// A relay with fewer than fewViewers on a CPU cannot tell their cost from its own. It assumes that
	// a CPU serves guessedViewers, as it does at several Mbit/s each.
	fewViewers     = 8
	guessedViewers = 64
	// maxGrowth bounds how far the cost of the present viewers is taken to hold for others.
	maxGrowth = 4
	// What was learnt about the cost of handshakes and refusals is taken to be right within a factor of costMargin.
	costMargin = 1.5
	// At each reading, the cost of a viewer moves by relaxShare towards what is most likely, so that a peak does not last.
	relaxShare = 0.1
	// leastLoad is the step in which the kernel reports the load of a window.
	leastLoad = 0.01
	// Beyond the estimate the audience grows by creepShare a second, and by at least one viewer, until
	// the relay is saturated.
	creepShare = 0.02
)

// capacity estimates how many viewers fit below the ceiling. A viewer's load shows in full only
// after a window, and a crowd that got in before that would overload the relay.
type capacity struct {
	viewers              int
	cost                 float64  // the load of one viewer; 0 = unknown
	samples              []sample // of the last window, oldest first
	handshakes, refusals int      // all so far
	refusing             float64  // the load that refusals have caused in the last window
	creepAt              time.Time
}

type sample struct {
	at                   time.Time
	viewers              int
	handshakes, refusals int
	sent                 uint64
}

// observe takes a reading, and the numbers of handshakes and refusals since the last.
func (c *capacity) observe(r *Reading, handshakes, refusals int, costs *costs) {
	c.handshakes += handshakes
	c.refusals += refusals
	now := sample{r.Usage.At, r.Viewers, c.handshakes, c.refusals, r.Usage.Sent}
	c.samples = append(c.samples, now)
	for len(c.samples) > 2 && now.at.Sub(c.samples[1].at) >= window {
		c.samples = append(c.samples[:0], c.samples[1:]...)
	}
	if c.viewers > 0 && (r.Cause == admission.Waiting || r.Cause == admission.Throttled) { // Busy is no measurement then
		return
	}
	then, cpus := c.samples[0], r.Usage.CPUs
	passed := max(now.at.Sub(then.at), window).Seconds()
	ceiling := ceilingShare * r.Rule.Busy

	// Viewers cause the load that joins cannot explain.
	c.refusing = float64(now.refusals-then.refusals) * costs.refusal().Seconds() / passed / cpus
	joining := func(handshake time.Duration) float64 {
		return c.refusing + float64(now.handshakes-then.handshakes)*handshake.Seconds()/passed/cpus
	}
	least := r.Busy - joining(costs.handshake())*costMargin
	likely := r.Busy - joining(costs.handshake())
	most := max(r.Busy-joining(max(costs.handshake()-2*costs.doubt(), 0))/costMargin, r.Busy/maxGrowth, leastLoad)
	if limit := r.Usage.MaxSend; limit > 0 {
		sending := ceiling * float64(now.sent-then.sent) / passed / float64(limit)
		least, likely, most = max(least, sending), max(likely, sending), max(most, sending)
	}
	n := float64(min(then.viewers, now.viewers))
	guessed := (ceiling - max(least, 0)) * cpus * guessedViewers
	if n < fewViewers*cpus {
		c.cost, c.viewers = 0, int(n+guessed)
		return
	}
	if c.cost == 0 {
		c.cost = most / n
	}
	c.cost += (max(likely/n, c.cost/2) - c.cost) * relaxShare
	c.cost = min(max(c.cost, least/float64(max(then.viewers, now.viewers))), most/n)
	c.viewers = int(min(ceiling/c.cost, maxGrowth*n+max(guessed, 0)))
}

// creep reports whether it is time for one more viewer than the estimate, and counts it.
func (c *capacity) creep(now time.Time, viewers int) bool {
	if now.Before(c.creepAt) {
		return false
	}
	c.creepAt = now.Add(scale(time.Second, 1/max(creepShare*float64(viewers), 1)))
	return true
}
