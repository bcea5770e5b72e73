package client

import "cmp"

// continuity works out what is missing between the frames that a [Follower] hands on. It goes by their positions, so it
// also sees what is lost between two subscriptions; the gaps that a subscription reports only supply the reason.
type continuity struct {
	begun    bool   // a frame has been handed on
	group    uint64 // of the last frame
	next     int    // the index after that of the last frame
	complete bool   // the group has no further frames
	reported *Gap   // spans what was given up after the last frame; nil = nothing was
}

// ended notes that a group has been read to its end.
func (c *continuity) ended(group uint64) {
	c.complete = c.complete || c.begun && group == c.group
}

// report notes a gap of a subscription. One that resumes also reports groups that an earlier one has delivered.
func (c *continuity) report(g Gap, unordered bool) {
	if first, _ := c.due(); !unordered && g.Last < first {
		return
	}
	if r := c.reported; r != nil {
		if r.First <= g.First {
			g.First, g.Frame = r.First, r.Frame
		}
		g.Last = max(g.Last, r.Last)
		if r.Reason != GapUnused {
			g.Reason = r.Reason
		}
	}
	c.reported = &g
}

// due returns the position of the frame that follows the last one.
func (c *continuity) due() (group uint64, frame int) {
	if c.complete {
		return c.group + 1, 0
	}
	return c.group, c.next
}

// skips reports whether frames are missing between the last one and f.
func (c *continuity) skips(f Frame) bool {
	group, _ := c.due()
	return f.Group > group
}

// pass moves to a frame, and returns what is missing before it; nil = nothing. renumbered: it comes from another
// publisher than the last.
func (c *continuity) pass(f Frame, renumbered, unordered bool) *Gap {
	gap := c.before(f, renumbered, unordered)
	*c = continuity{begun: true, group: f.Group, next: f.Index + 1}
	if gap != nil && gap.Reason == GapUnused {
		return nil
	}
	return gap
}

func (c *continuity) before(f Frame, renumbered, unordered bool) *Gap {
	switch {
	case c.begun && renumbered:
		return &Gap{First: f.Group, Last: f.Group, Reason: GapNewPublisher}
	case unordered:
		return c.reported
	case !c.skips(f):
		return nil
	}
	gap := &Gap{Last: f.Group - 1}
	gap.First, gap.Frame = c.due()
	if c.reported != nil {
		gap.Reason = c.reported.Reason
	}
	if !c.begun {
		gap.Reason = GapBeforeStart
	}
	gap.Reason = cmp.Or(gap.Reason, GapMissing)
	return gap
}

// rest returns what is missing after the last frame of a track that has ended; nil = nothing.
func (c *continuity) rest() *Gap {
	if c.reported == nil || c.reported.Reason == GapUnused {
		return nil
	}
	return c.reported
}
