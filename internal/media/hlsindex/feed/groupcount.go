package feed

// GroupCount notices missing groups, once a publisher has shown that it numbers them in a row or declares those that it leaves out.
type GroupCount struct {
	next        uint64 // 0 = there was none
	consecutive bool
}

// Skips takes the group of the next frame, and whether its reader has reported a gap before it. It reports whether groups are missing.
func (c *GroupCount) Skips(group uint64, gap bool) bool {
	skips := c.consecutive && group > c.next && gap
	c.next, c.consecutive = group+1, c.consecutive || c.next > 0 && group >= c.next && !gap
	return skips
}
