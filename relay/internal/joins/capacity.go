package joins

import "time"

const (
	// window is the time that a value of busy describes.
	window = time.Second
	// A relay with fewer than fewViewers on a CPU cannot tell their cost from its own. It assumes that
	// a CPU serves guessedViewers, as it does at several Mbit/s each.
	fewViewers     = 8
	guessedViewers = 64
	// maxGrowth bounds how far the cost of the present viewers is taken to hold for others.
	maxGrowth = 4
	// Handshakes and refusals are taken to cost at most costMargin times what they are charged.
	costMargin = 2
	// leastLoad is the step in which the kernel reports the load of a window.
	leastLoad = 0.01
	// Beyond the estimate the audience grows by creepShare a second, and by at least one viewer, until
	// the relay is saturated.
	creepShare = 0.02
)

// capacity estimates how many viewers fit below the ceiling. A viewer's load shows in full only
// after a window, and a crowd that got in before that would overload the relay.
type capacity struct {
	viewers int
	cost    float64       // the load of one viewer; 0 = unknown
	samples []sample      // of the last window, oldest first
	charged time.Duration // for all handshakes and refusals so far
	creepAt time.Time
}

type sample struct {
	at      time.Time
	viewers int
	charged time.Duration
	sent    uint64
}

// observe takes a reading, and the CPU time that handshakes and refusals were charged since the last.
func (c *capacity) observe(r *Reading, charged time.Duration) {
	c.charged += charged
	now := sample{r.Usage.At, r.Viewers, c.charged, r.Usage.Sent}
	c.samples = append(c.samples, now)
	for len(c.samples) > 2 && now.at.Sub(c.samples[1].at) >= window {
		c.samples = append(c.samples[:0], c.samples[1:]...)
	}
	then, cpus := c.samples[0], r.Usage.CPUs
	passed := max(now.at.Sub(then.at), window).Seconds()
	ceiling := ceilingShare * r.Rule.Busy

	// Viewers cause at most all of the load, and at least what joins cannot explain.
	most := max(r.Busy, leastLoad)
	least := most - costMargin*(now.charged-then.charged).Seconds()/passed/cpus
	if limit := r.Usage.MaxSend; limit > 0 {
		sending := ceiling * float64(now.sent-then.sent) / passed / float64(limit)
		least, most = max(least, sending), max(most, sending)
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
