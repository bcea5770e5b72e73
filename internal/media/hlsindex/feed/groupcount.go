package feed

// GroupCount notices missing groups, once a publisher has shown that it numbers them in a row.
type GroupCount struct {
	next        uint64 // 0 = there was none
	consecutive bool
}

// Skips takes the group of the next frame, and reports whether any are missing before it.
func (c *GroupCount) Skips(group uint64) bool {
	skips := c.consecutive && group > c.next
	c.next, c.consecutive = group+1, c.consecutive || c.next > 0 && group == c.next
	return skips
}
