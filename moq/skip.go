package moq

// SkipToNow makes a reader that has paused continue with what arrives from now on. A reader of objects gets cursors for
// the rest of the subgroups and groups that are still open. The other results are those of [Track.LargestObject], or of
// [Track.Largest] for a reader of frames, at the same moment.
func (s *Subscription) SkipToNow() (open []GroupReader, sequence uint64, id int, ok bool) {
	t := s.t
	s.lock()
	defer s.unlock()
	s.next, s.passed, s.datagramsSeen = t.arrived, t.listed, t.datagrams.count
	s.parked, s.promised, s.missed = nil, nil, nil
	if !s.objects {
		if edge := t.edgeLocked(); edge != nil {
			return nil, edge.Sequence, edge.largestLocked(false), true
		}
		return nil, 0, 0, false
	}
	for _, g := range t.arrivals {
		if !s.reads(g) || g.finished || !g.readableLocked() || g.Sequence < s.floorLocked() || s.aboveLocked(g) {
			continue
		}
		if r, ok := s.restLocked(g); ok {
			open = append(open, r)
		}
	}
	largest := t.largestObjectLocked()
	return open, largest.group, largest.frame, largest.known
}

// SkipIfComplete leaves out what a reader that has paused has not read, if the track is complete. [Subscription.End] then says so.
func (s *Subscription) SkipIfComplete() {
	if s.t.published.Load().over {
		s.SkipToNow()
	}
}

// restLocked returns a cursor for the wanted objects of g that have not begun.
func (s *Subscription) restLocked(g *Group) (r GroupReader, ok bool) {
	if g.sub == nil {
		next := g.first + len(g.frames)
		if start := s.opts.Start; start.Kind == StartAt && start.Group == g.Sequence {
			next = max(next, int(min(start.Frame, MaxFrames)))
		}
		return newGroupReaderLocked(g, next)
	}
	r, ok = s.subgroupReaderLocked(g)
	if n := len(g.objects); n > 0 {
		r.from = max(r.from, g.objects[n-1].ID+1)
	}
	return r, ok
}
