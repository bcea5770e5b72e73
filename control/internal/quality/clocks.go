package quality

import (
	"sync"
	"time"
)

const (
	// clockWindow is how long a reading of a sender's clock counts at least; it counts for less than twice as long.
	clockWindow = 30 * time.Second
	// maxClocks is how many senders are remembered. The reports of any others are taken to have come without delay.
	maxClocks = 10_000
)

// Clocks estimates how far the clocks of senders are behind ours. A report that was held up on its way makes a clock seem further
// behind than it is, so the lowest recent reading counts. The zero value is ready, and safe for concurrent use.
type Clocks struct {
	mu              sync.Mutex
	began           time.Time        // of the current window
	current, before map[string]int64 // the lowest readings in milliseconds, by node
}

// BehindMs notes that a report with a time in Unix milliseconds has arrived, and returns what to add to the sender's times.
func (c *Clocks) BehindMs(now time.Time, node string, sentMs int64) int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if age := now.Sub(c.began); age >= clockWindow {
		c.began = now
		c.current, c.before = make(map[string]int64), c.current
		if age >= 2*clockWindow {
			c.before = nil
		}
	}
	behind := now.UnixMilli() - sentMs
	if lowest, ok := c.current[node]; ok {
		behind = min(behind, lowest)
		c.current[node] = behind
	} else if len(c.current) < maxClocks {
		c.current[node] = behind
	}
	if lowest, ok := c.before[node]; ok {
		behind = min(behind, lowest)
	}
	return behind
}
