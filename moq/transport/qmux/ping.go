package qmux

// pinger is a [Pipe] that can make the peer answer. It reports the answer with [Conn.Heard].
type pinger interface{ Ping() }

// Ping implements [core.Pinger]. The framings before qmux-01 have no ping, so it depends on the pipe.
func (c *Conn) Ping() bool {
	if !c.cfg.Version.Records() {
		p, ok := c.pipe.(pinger)
		if ok {
			p.Ping()
		}
		return ok
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.peer != nil && !c.live.pinging {
		c.pingDue = true
		c.wakeWriterLocked()
	}
	return true
}
