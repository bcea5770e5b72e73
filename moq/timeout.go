package moq

import "time"

// A delivery timeout of MoQ Transport counts real time at this process, where MaxAge counts media time. It runs from
// the end of a group or subgroup, so it is not early for any object. It is no part of the demand on the source.

// SetClock makes the track note when its groups end. Those that have ended count as ending now. Only the first call
// counts. Subgroups have the clock of their writer.
func (t *Track) SetClock(clock Clock) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.clock != nil {
		return
	}
	t.clock = clock
	now := clock.Now()
	for _, g := range t.groups {
		if g.finished {
			g.endedAt = now
		}
	}
}

// SetTimeout makes a group or subgroup also expire when it has been complete for some time, unless its group is the
// newest. timeout returns that time, and must not use the track. It gets the first object of a subgroup, or nil. A nil
// timeout removes the limit. Any goroutine can call SetTimeout.
func (s *Subscription) SetTimeout(clock Clock, timeout func(first *Object) time.Duration) {
	if timeout != nil {
		s.t.SetClock(clock)
	}
	s.lock()
	defer s.unlock()
	s.timeout = timeout
}

// timedOutLocked reports whether the reader's timeout for g has run, and at least the time grace.
func (s *Subscription) timedOutLocked(g *Group, grace time.Duration) bool {
	if s.timeout == nil || g.endedAt.IsZero() {
		return false
	}
	if edge := s.t.edgeLocked(); edge == nil || edge.Sequence <= g.Sequence {
		return false
	}
	var first *Object
	if g.sub != nil && !g.sub.Partial && len(g.objects) > 0 {
		first = &g.objects[0]
	}
	return s.t.clock.Now().Sub(g.endedAt) >= max(s.timeout(first), grace)
}
