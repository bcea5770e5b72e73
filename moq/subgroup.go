package moq

import "slices"

// subgroup makes a Group value one sequence of an objectSet. A subgroup that continues after a reset takes another.
type subgroup struct {
	Subgroup
	set    *objectSet
	hidden bool // it has datagrams or fetched objects, which subscriptions do not get on a stream

	// Guarded by Track.mu:
	writers   int
	reset     error // why it ended early; its whole objects stay in the index
	aborted   *feed // has given it up while another feed could still deliver it
	overtaken bool  // see resetLater
	charged   int64 // its part of set.memory
}

// storage returns the Group that holds the frames of g.
func (g *Group) storage() *Group {
	if g.sub != nil && g.sub.set.lead == g {
		return g.sub.set.g
	}
	return g
}

// objectSet returns the set that g is merged from or a part of, or nil.
func (g *Group) objectSet() *objectSet {
	if g.sub != nil {
		return g.sub.set
	}
	return g.set
}

// endedLocked reports whether a subgroup takes no more objects.
func (g *Group) endedLocked() bool { return g.finished || g.sub.reset != nil }

// written reports whether a stream is still writing one of the subgroups. s can be nil.
func (s *objectSet) written() bool {
	return s != nil && slices.ContainsFunc(s.open, func(sub *Group) bool { return sub.sub.writers > 0 })
}

// hiddenSequence returns an empty sequence for objects that only the index knows.
func (s *objectSet) hiddenSequence() *Group {
	return &Group{Sequence: s.g.Sequence, track: s.g.track, sub: &subgroup{set: s, hidden: true}}
}

// openSubgroup adds a subgroup and offers it to subscriptions.
func (s *objectSet) openSubgroup(h Subgroup) (*Group, error) {
	if len(s.open) >= MaxOpenSubgroups {
		return nil, ErrGroupTooLarge
	}
	sub := &Group{Sequence: s.g.Sequence, track: s.g.track, arrivedAt: s.clock.Now(), sub: &subgroup{Subgroup: h, set: s}}
	s.subgroups, s.open = append(s.subgroups, sub), append(s.open, sub)
	s.g.track.arriveLocked(sub)
	return sub, nil
}

// publish makes what was written to a subgroup visible.
func (s *objectSet) publish(sub *Group) {
	if !sub.sub.hidden {
		sub.publishLocked()
	}
	now := sub.memoryLocked()
	s.memory += now - sub.sub.charged
	sub.sub.charged = now
}

// finishSubgroup completes a subgroup.
func (s *objectSet) finishSubgroup(sub *Group) {
	sub.finished = true
	if len(sub.objects) == 0 || !sub.objects[0].Status.Final() {
		s.closed++
	}
	switch n := len(sub.objects); {
	case !sub.sub.EndsGroup:
	case n == 0 && !sub.sub.Partial && len(s.index) == 0:
		s.endsAt(0)
	case n > 0 && !sub.objects[n-1].Status.Final():
		s.endsAt(sub.objects[n-1].ID + 1)
	}
	s.retire(sub)
}

// resetSubgroup ends a subgroup early. The others continue, and so do the group's frames, unless one of those is cut.
func (s *objectSet) resetSubgroup(sub *Group, err error) {
	sub.sub.reset = err
	s.damaged = s.damaged || !sub.sub.hidden
	if sub.storage().pending > 0 {
		if i := s.search(sub.objects[len(sub.objects)-1].ID); i < len(s.index) && s.index[i].in == sub && !s.index[i].whole() {
			s.index = slices.Delete(s.index, i, i+1)
		}
		if s.lead == sub {
			s.fail(err)
		}
	}
	s.retire(sub)
}

// resetLater ends a sequence whose subgroup continues in another. It must not end with FIN, and a reset now would discard
// what is on its way to viewers.
func (s *objectSet) resetLater(sub *Group) {
	if sub.sub.overtaken {
		return
	}
	sub.sub.overtaken = true
	s.clock.AfterFunc(overlap, func() {
		t := s.g.track
		t.mu.Lock()
		defer t.mu.Unlock()
		if sub.err == nil && !sub.endedLocked() {
			s.resetSubgroup(sub, ErrCancelled)
			t.changedLocked(s.g, nil, false)
		}
	})
}

// abandon ends a subgroup that no feed will continue. If the group lacks nothing, only its FIN was missing.
func (s *objectSet) abandon(sub *Group, err error) {
	if s.complete() && !sub.sub.overtaken && sub.storage().pending == 0 {
		s.finishSubgroup(sub)
	} else {
		s.resetSubgroup(sub, err)
	}
}

func (s *objectSet) abandonOpen(err error) {
	for len(s.open) > 0 {
		s.abandon(newest(s.open), err)
	}
}

func (s *objectSet) retire(sub *Group) {
	if i := slices.Index(s.open, sub); i >= 0 {
		s.open = slices.Delete(s.open, i, i+1)
	}
	s.active = s.clock.Now()
	sub.endedAt = s.active
	s.publish(sub)
}

// Subgroup describes the stream that r reads. ok is false if it reads the frames of a whole group.
func (r *GroupReader) Subgroup() (h Subgroup, ok bool) {
	if r.g.sub == nil {
		return h, false
	}
	h = r.g.sub.Subgroup
	h.Partial = h.Partial || h.First < r.from
	h.Joined = h.Joined || r.from > 0
	h.EndsGroup = h.EndsGroup && r.below == 0
	return h, true
}

// subgroupReaderLocked returns a cursor for the objects of a subgroup that s wants. ok is false if there are none.
func (s *Subscription) subgroupReaderLocked(sub *Group) (r GroupReader, ok bool) {
	r = GroupReader{g: sub}
	if start := s.opts.Start; start.Kind == StartAt && sub.Sequence == start.Group {
		r.from = start.Frame
	}
	if s.endsWithin(sub) {
		r.below = s.opts.EndFrame.V + 1
	}
	n := len(sub.objects)
	before := sub.finished && r.from > 0 && (n == 0 || sub.objects[n-1].ID < r.from)
	if before && n > 0 && sub.sub.EndsGroup { // only an empty stream tells a reader who joins there that the group has ended
		before = sub.objects[n-1].ID+1 < r.from || sub.objects[n-1].Status != StatusNormal
	}
	return r, !before && (r.below == 0 || sub.sub.First < r.below)
}

// endsWithin reports whether s wants only the first part of g.
func (s *Subscription) endsWithin(g *Group) bool {
	return s.opts.EndFrame.Set && s.opts.End == Limit{Set: true, V: g.Sequence}
}

// reads reports whether an arrival belongs to the view that s has of the track.
func (s *Subscription) reads(g *Group) bool {
	if s.objects {
		return g.set == nil
	}
	return g.sub == nil
}

// Awaits reports whether subgroups up to the end of the subscription are still expected.
func (s *Subscription) Awaits() bool {
	s.lock()
	defer s.unlock()
	return s.objects && (s.hasUnreadLocked() || slices.ContainsFunc(s.t.groups, func(g *Group) bool {
		wanted := g.set != nil && !g.finished && g.Sequence >= s.floor && !s.aboveLocked(g)
		return wanted && (!s.endsWithin(g) || g.set.next <= s.opts.EndFrame.V)
	}))
}
