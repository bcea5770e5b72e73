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
	// quietShare is the part of the load below which joins do not distort it.
	quietShare = 0.1
	// Beyond the estimate the audience grows by creepShare a second, and by at least one viewer, until
	// the relay is saturated.
	creepShare = 0.02
)

// capacity estimates how many viewers fit below the ceiling. A viewer's load shows in full only
// after a window, and a crowd that got in before that would overload the relay.
type capacity struct {
	viewers int
	samples []sample // of the last window, oldest first
	total   int      // handshakes so far
	creepAt time.Time
}

type sample struct {
	at                  time.Time
	viewers, handshakes int
	sent                uint64
}

// observe takes a reading, and the number of handshakes since the last.
func (c *capacity) observe(r *Reading, handshakes int) {
	c.total += handshakes
	now := sample{r.Usage.At, r.Viewers, c.total, r.Usage.Sent}
	c.samples = append(c.samples, now)
	for len(c.samples) > 2 && now.at.Sub(c.samples[1].at) >= window {
		c.samples = append(c.samples[:0], c.samples[1:]...)
	}
	then := c.samples[0]
	passed := max(now.at.Sub(then.at), window).Seconds()
	ceiling, load := ceilingShare*r.Rule.Busy, r.Busy
	if most := r.Usage.MaxSend; most > 0 {
		load = max(load, ceiling*float64(now.sent-then.sent)/passed/float64(most))
	}
	// Joins add to the load, so an estimate made among them is too low. It can only raise the one before.
	estimate := project(min(then.viewers, now.viewers), load, ceiling, r.Usage.CPUs)
	joining := float64(now.handshakes-then.handshakes) * joinCost.Seconds() / passed / r.Usage.CPUs
	if joining <= quietShare*load || estimate > c.viewers {
		c.viewers = estimate
	}
}

// project returns how many viewers fit below the ceiling, if these cause that load.
func project(viewers int, load, ceiling, cpus float64) int {
	n := float64(viewers)
	room := (ceiling - load) * cpus * guessedViewers
	if n >= fewViewers*cpus && load > 0 {
		room = min(n*(ceiling-load)/load, (maxGrowth-1)*n+max(room, 0))
	}
	return int(n + room)
}

// creep reports whether it is time for one more viewer than the estimate, and counts it.
func (c *capacity) creep(now time.Time, viewers int) bool {
	if now.Before(c.creepAt) {
		return false
	}
	c.creepAt = now.Add(scale(time.Second, 1/max(creepShare*float64(viewers), 1)))
	return true
}
