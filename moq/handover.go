package moq

import (
	"math"
	"slices"
	"time"
)

// When a route changes, the old feed continues until the new one has caught up, and after that only with groups that
// the new one has left out. Both can write the same group, see [GroupWriter].

const (
	// overlap is how long a draining feed is kept for groups that the new one left out, and how long an interrupted
	// group waits to be continued while newer ones arrive. Such groups are already on their way, unless the publisher
	// has left them out.
	overlap = time.Second
	// joinTimeout is how long a joining feed may bring nothing. If the active one has brought nothing either, the
	// track is quiet and the hand-over is completed. Otherwise the new route does not deliver.
	joinTimeout = 2 * time.Second
	// Up to maxOvertaken groups in a row can arrive up to overtakenFor after a later one. Other gaps are the publisher's.
	maxOvertaken = 256
	overtakenFor = 3 * time.Second
	// A stranded track is requested again after retryShortest, and then twice as late each time.
	retryShortest = 200 * time.Millisecond
	retryLongest  = 10 * time.Second
)

// resumePoint returns where a new feed has to start, and the first group that is needed from it. The start is the
// oldest group that is unfinished or still on its way, or else the newest one even though that is complete: it shows
// that the feed of a quiet track works, and relays on the new route need it for their own viewers. It is nil if nothing
// has arrived yet.
func (s *feedSet) resumePoint() (start *Start, due Limit) {
	for i, g := range s.t.groups {
		if i > 0 && s.hasOvertaken(g, s.t.groups[i-1]) {
			missing := s.t.groups[i-1].Sequence + 1
			return &Start{Kind: StartAt, Group: missing}, Limit{Set: true, V: missing}
		}
		if !g.finished || s.mayGrow(g) {
			return &Start{Kind: StartAt, Group: g.Sequence}, Limit{Set: true, V: g.Sequence}
		}
	}
	if last := s.t.lastLocked(); last != nil {
		return &Start{Kind: StartAt, Group: last.Sequence}, Limit{Set: true, V: last.Sequence + 1}
	}
	return nil, Limit{}
}

// mayGrow reports whether objects of a finished group may have been lost with the route: the wait for them ended after the
// newest group had begun.
func (s *feedSet) mayGrow(g *Group) bool {
	return g.set != nil && !g.set.complete() && (len(g.set.open) > 0 || s.t.lastLocked().arrivedAt.Sub(g.set.active) < reorderWait)
}

// hasOvertaken reports whether groups between two neighbouring ones may still arrive.
func (s *feedSet) hasOvertaken(g, before *Group) bool {
	missing := g.Sequence - before.Sequence - 1
	return missing > 0 && missing <= maxOvertaken && s.t.lastLocked().arrivedAt.Sub(g.arrivedAt) < overtakenFor
}

// refuses reports whether a group of f is not wanted because another feed delivers it. Of two feeds one can be so late
// that the other's copy has come and gone.
func (s *feedSet) refuses(f *feed, sequence uint64) bool {
	if s.in[feedSecond] != nil && sequence < s.t.start.gone && s.t.findLocked(sequence) == nil {
		return true
	}
	return f.state == feedEnded || f.state == feedDraining && sequence >= s.in[feedActive].lowest
}

// described is called when the source of f has described the track. That is all that it can do for an empty one.
func (s *feedSet) described(f *feed) {
	if !f.answered && len(s.t.groups) == 0 { // its cached groups follow now, however long the answer took
		s.t.wantedAt = s.t.cache.clock.Load()
	}
	f.answered = true
	if (f.state == feedJoining || s.shared) && s.nothingToDeliver() {
		s.catchUp(f)
	}
	s.t.changed.Open()
}

func (s *feedSet) nothingToDeliver() bool {
	return s.t.wanted.Subscribers == 0 || len(s.t.groups) == 0 && s.t.datagrams.count == 0
}

// begun is called when f brings the header of a group. If the track has all of that, its frames will not be read, so
// the header has to do as proof.
func (s *feedSet) begun(f *feed, sequence uint64) {
	f.wrote = true
	if sequence >= f.due.V {
		f.lowest = min(f.lowest, sequence)
	}
	if f.caughtUp {
		return
	}
	if g := s.t.findLocked(sequence); g != nil && g.finished && (sequence > f.target.group || g == s.t.lastLocked()) {
		s.catchUp(f)
	}
}

// catchUp records that f delivers, so that it takes over if it is joining, or begins its tryout.
func (s *feedSet) catchUp(f *feed) {
	if s.shared && !f.caughtUp && f.live() {
		s.endRerouted(f)
	}
	f.caughtUp = true
	if f.state == feedJoining && (f.tryout == nil || s.nothingToDeliver()) {
		s.promote(feedDraining)
		s.settle()
	}
}

// arrived is called with the time at which a group of f started to arrive.
func (s *feedSet) arrived(f *feed, sequence uint64, now time.Time) {
	switch {
	case f.since.IsZero():
		f.since = now
	case f.state == feedActive && f.due.Set && now.Sub(f.since) >= overlap:
		f.due = Limit{}
		s.settle()
	}
	if f == s.newest() && !s.stranded {
		s.t.b.trial.groupArrived(now)
	}
	s.giveUp(sequence, now)
}

// settle ends the draining feed if it has nothing to add.
func (s *feedSet) settle() {
	f := s.in[feedDraining]
	if f == nil || s.hasGap() {
		return
	}
	alone := func(g *Group) bool { return len(g.writers) == 1 && g.writers[0] == f }
	if f.open == 0 || !slices.ContainsFunc(s.t.groups, alone) {
		s.end(feedDraining)
	}
}

// hasGap reports whether the active feed has left out groups that the draining one may still deliver.
func (s *feedSet) hasGap() bool {
	f := s.in[feedActive]
	if !f.due.Set || f.lowest <= f.due.V || f.lowest == math.MaxUint64 {
		return false
	}
	here := indexOf(s.t.groups, f.lowest) - indexOf(s.t.groups, f.due.V)
	return uint64(here) < f.lowest-f.due.V
}

// giveUp ends interrupted groups below sequence, which has just arrived, after they have waited long enough to be
// continued. Readers may be waiting for their end.
func (s *feedSet) giveUp(sequence uint64, now time.Time) {
	for g, since := range s.broken {
		switch {
		case g.Sequence >= sequence:
		case since.IsZero():
			s.broken[g] = now
		case now.Sub(since) >= overlap:
			s.t.removeLocked(g, ErrCancelled)
			s.t.notifyLocked()
		}
	}
}

// abandon ends unfinished groups that only an old feed was delivering, once they are too old for all readers. The new
// source does not send such groups, see [Subscription.Overdue].
func (s *feedSet) abandon() {
	t := s.t
	if s.in[feedDraining] == nil && len(s.broken) == 0 || t.info == nil || t.wanted.Subscribers == 0 {
		return
	}
	budget := t.info.units(max(min(t.wanted.MaxAge, t.info.MaxAge), finishGrace))
	for i := 0; i < len(t.groups) && t.staleLocked(t.groups[i], budget); {
		if g := t.groups[i]; g.finished || slices.ContainsFunc(g.writers, (*feed).live) {
			i++
		} else {
			t.removeLocked(g, ErrExpired)
			s.settle()
		}
	}
}

// handoverTimers finish what the arrival of media cannot. They run at relays, which sample their broadcasts.
type handoverTimers struct {
	quiet    time.Duration // since the last data while a feed is joining, or else since one took over
	behind   time.Duration // for which data has come, but none from the joining feed
	stranded time.Duration // since the track was stranded
	backoff  time.Duration // how long it waited for the last request
}

// advance lets time pass; the track has got bytes in it. It reports whether the new route fails to deliver what
// the old one does.
func (s *feedSet) advance(elapsed time.Duration, bytes uint64) (stalled bool) {
	timers, joining := &s.timers, s.in[feedJoining]
	timers.quiet += elapsed
	switch {
	case joining == nil:
		if s.in[feedDraining] != nil && timers.quiet >= overlap {
			s.in[feedActive].due = Limit{}
			s.settle()
		}
	case joining.onTryout():
		takesOver, failed := s.advanceTryout(joining, elapsed, bytes)
		if takesOver {
			joining.tryout = nil
			s.catchUp(joining)
		}
		return failed
	case joining.wrote:
		joining.wrote, timers.quiet, timers.behind = false, 0, 0
	case bytes > 0:
		timers.behind += min(timers.quiet, pause)
		timers.quiet = 0
		return timers.behind >= joinTimeout
	case joining.answered && timers.quiet >= joinTimeout:
		joining.tryout = nil
		s.catchUp(joining)
	}
	return false
}

// retryDue lets time pass, and reports whether to request a stranded track again.
func (s *feedSet) retryDue(elapsed time.Duration) bool {
	if !s.stranded {
		return false
	}
	timers := &s.timers
	timers.stranded += elapsed
	if timers.stranded < min(max(2*timers.backoff, retryShortest), retryLongest) {
		return false
	}
	timers.backoff, timers.stranded = timers.stranded, 0
	return true
}
