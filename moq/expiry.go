package moq

import "time"

// maxSideBySide is how many groups of objects a track keeps beyond their time because they still grow.
const maxSideBySide = 16

// expireLocked drops groups that are too far behind the live edge for the track.
func (t *Track) expireLocked() {
	if t.info == nil {
		return
	}
	budget := t.info.units(t.info.MaxAge)
	for kept := 0; kept < len(t.groups) && t.supersededLocked(t.groups[kept], budget); {
		switch g := t.groups[kept]; {
		case g.set.within(t.info.MaxAge, g.arrivedAt): // a burst
			return
		case kept < maxSideBySide && (t.recentLocked(g, budget) || g.set.written() || t.youngLocked(g)):
			kept++
		default:
			t.removeLocked(g, ErrExpired)
		}
	}
}

// youngLocked reports whether g is a group of objects, or a part of one, that changed within the track's age.
// That age is real time in MoQ Transport, so timestamps alone must not end the groups of a burst.
func (t *Track) youngLocked(g *Group) bool {
	set := g.objectSet()
	return set != nil && (set.within(t.info.MaxAge, g.arrivedAt) || set.within(t.info.MaxAge, set.active))
}

// within reports whether less than age has passed since a time. It is false if s is nil, has come too late,
// or only stands for an omission.
func (s *objectSet) within(age time.Duration, since time.Time) bool {
	return s != nil && s.clock != nil && !s.late && s.clock.Now().Sub(since) < age
}

// staleLocked reports whether g is at least budget timestamp units behind the live edge.
func (t *Track) staleLocked(g *Group, budget uint64) bool {
	return t.supersededLocked(g, budget) && !t.recentLocked(g, budget)
}

// supersededLocked reports whether the group after g began at least budget before the live edge. A next group without a
// frame is skipped: it may never get one, and later ones start no earlier.
func (t *Track) supersededLocked(g *Group, budget uint64) bool {
	edge := t.edgeLocked()
	if edge == nil || edge.Sequence <= g.Sequence {
		return false
	}
	next := t.framed[indexOf(t.framed, g.Sequence+1)]
	_, at := edge.spanLocked()
	reach, _ := next.spanLocked()
	return at >= reach && at-reach >= budget
}

// recentLocked reports whether the last object of a superseded group is less than budget behind the live edge. MoQ
// Transport lets groups grow side by side.
func (t *Track) recentLocked(g *Group, budget uint64) bool {
	set := g.objectSet()
	if set == nil || !set.largest.Set {
		return false
	}
	_, at := t.edgeLocked().spanLocked()
	return at-min(at, set.top) < budget
}

// staleLocked reports whether g has expired for this reader. A subgroup may continue a group that it has started.
func (s *Subscription) staleLocked(g *Group) bool {
	if g.sub != nil && s.lowest <= g.Sequence && g.Sequence < s.above {
		return s.expiredLocked(g, finishGrace)
	}
	return s.expiredLocked(g, 0)
}

// expiredLocked applies the reader's MaxAge and timeout to g. Both count as at least grace.
func (s *Subscription) expiredLocked(g *Group, grace time.Duration) bool {
	return s.behindLocked(g, max(s.opts.MaxAge, grace)) || s.timedOutLocked(g, grace)
}

// behindLocked reports whether g is further behind the live edge than age.
func (s *Subscription) behindLocked(g *Group, age time.Duration) bool {
	if s.t.info == nil || age == Unlimited {
		return false
	}
	limit := s.t.info.MaxAge
	if s.earlyLocked(g) {
		age = max(age, overlap)
		if s.objects && s.opts.MaxAge == 0 { // a relay may not have stated its age yet, see notePromisedLocked
			age = limit
		}
	}
	return s.t.staleLocked(g, s.t.info.units(min(age, limit))) && (age < limit || !s.t.youngLocked(g))
}

// earlyLocked reports whether g is one of the first groups to arrive from a source since the reader
// subscribed. Their order has no meaning yet, so none has expired because later ones came first.
func (s *Subscription) earlyLocked(g *Group) bool {
	if start := s.t.start.named; !s.t.b.sourced || g.arrival < s.joined || start.Set && g.Sequence < start.V {
		return false
	}
	return s.inFirstBurstLocked(g)
}

// inFirstBurstLocked reports whether g arrived soon after the first one that the reader has checked for expiry.
func (s *Subscription) inFirstBurstLocked(g *Group) bool {
	if s.since.IsZero() {
		s.since = g.arrivedAt
	}
	return g.arrivedAt.IsZero() || g.arrivedAt.Sub(s.since) < overlap
}

// isNewest reports, without the track's lock, that no group is above g, so that g cannot have expired. It leaves
// the first check of a reader to earlyLocked, which notes its time.
func (s *Subscription) isNewest(g *Group) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.t.published.Load().reached == g.Sequence+1 && (!s.t.b.sourced || !s.since.IsZero())
}

// Stale reports whether the group of r has expired.
func (s *Subscription) Stale(r *GroupReader) bool {
	if s.isNewest(r.g) {
		return false
	}
	s.lock()
	defer s.unlock()
	return r.g.err == nil && s.staleLocked(r.g)
}

// Outdated is like Stale, but also judges a group that has been reset or removed.
func (s *Subscription) Outdated(r *GroupReader) bool {
	s.lock()
	defer s.unlock()
	return s.staleLocked(r.g)
}

// finishGrace is how far behind the live edge a group is still completed once it has been started, whatever the
// reader's MaxAge.
const finishGrace = 500 * time.Millisecond

// Overdue is Stale for a group that the reader has started to receive. Without the grace, readers of the live edge alone
// would lose whatever is in flight each time the next group starts.
func (s *Subscription) Overdue(r *GroupReader) bool {
	if s.isNewest(r.g) {
		return false
	}
	s.lock()
	defer s.unlock()
	return r.g.err == nil && s.expiredLocked(r.g, finishGrace)
}

// Behind reports whether the group of r would have expired with another maximum age.
func (s *Subscription) Behind(r *GroupReader, age time.Duration) bool {
	if s.isNewest(r.g) {
		return false
	}
	s.lock()
	defer s.unlock()
	return r.g.err == nil && s.behindLocked(r.g, age)
}
