package cluster

import "time"

func (c *Cluster) linkUp() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.linkUpLocked()
}

// linkUpLocked counts a new link. The first one ends a period in which we could not tell whether other relays had left.
func (c *Cluster) linkUpLocked() {
	c.everUp = true
	if c.up++; c.up == 1 {
		c.adverts.Reprieve(time.Now())
		c.alone = time.Time{}
	}
}

func (c *Cluster) linkDown() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.linkDownLocked()
}

// linkDownLocked counts a lost link.
func (c *Cluster) linkDownLocked() {
	if c.up--; c.up == 0 {
		c.alone = time.Now()
	}
}

// Alone returns for how long no peer has been connected, 0 while one is.
func (c *Cluster) Alone(now time.Time) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.alone.IsZero() {
		return 0
	}
	return max(now.Sub(c.alone), 0)
}

// alarmEvery is the interval between two alarms, and the time without a link before the first.
const alarmEvery = time.Minute

// raiseAlarm logs an error if a relay with peers, now or before, has no link.
func (c *Cluster) raiseAlarm(now time.Time) {
	alone := c.Alone(now)
	c.mu.Lock()
	wanted, met := c.set.Len(), c.everUp
	c.mu.Unlock()
	if alone < alarmEvery || wanted == 0 && !met {
		return
	}
	c.cfg.Counters.Alarms.Add(1)
	c.cfg.Log.Error("no cluster peer is connected", "dur", alone.Round(time.Second), "peers", wanted)
}
