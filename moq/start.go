package moq

import (
	"cmp"
	"context"
	"math"
)

// Start is where a subscription begins.
type Start struct {
	// Kind is the rule; the zero value is the newest group.
	Kind StartKind
	// Group is the lowest group wanted, for StartAt.
	Group uint64
	// Frame is the first frame wanted in Group, for StartAt.
	Frame uint64
	// NoEarlier, for StartLatest, makes a remote publisher start at its newest group, too.
	// Otherwise one that only receives an age, as in moq-lite-06 and later, starts as far back as
	// MaxAge allows.
	NoEarlier bool
}

// StartKind is a rule for the first group.
type StartKind uint8

const (
	// StartLatest begins at the newest group. A reader that subscribes before the first group gets
	// all groups, in whatever order they arrive.
	StartLatest StartKind = iota
	// StartFresh begins at the oldest group that has not expired.
	StartFresh
	// StartAt begins at a given group, unless it has expired.
	StartAt
)

// widen returns a start that includes both.
func (s Start) widen(o Start) Start {
	switch {
	case s == o:
		return s
	case s.Kind == StartAt && o.Kind == StartAt:
		if o.Group < s.Group || o.Group == s.Group && o.Frame < s.Frame {
			s = o
		}
		return s
	case s.Kind == StartFresh || o.Kind == StartFresh:
		return Start{Kind: StartFresh}
	case s.Kind == o.Kind:
		return Start{} // one of them wants earlier groups
	}
	// Newest group and a position: start at the live edge; the rest is fetched or cached.
	return Start{NoEarlier: s.NoEarlier || o.NoEarlier}
}

// seekLocked positions the cursor for the start rule.
func (s *Subscription) seekLocked() {
	t := s.t
	s.parked = nil
	if s.next = t.arrived; len(t.arrivals) > 0 {
		s.next = t.arrivals[0].arrival
	}
	switch s.opts.Start.Kind {
	case StartAt:
		s.floor = s.opts.Start.Group
	case StartFresh:
		if first := t.firstLocked(); s.viewer && first.Set && !t.unread {
			s.floor = first.V
		} else {
			s.first = s.viewer
		}
	case StartLatest:
		s.first = s.viewer
		if edge := t.edgeLocked(); edge != nil && !t.unread {
			s.floor, s.next = edge.Sequence, edge.firstArrivalLocked()
			for _, g := range t.groups[indexOf(t.groups, edge.Sequence):] {
				s.next = min(s.next, g.firstArrivalLocked()) // a later group may have arrived before it
			}
		}
	}
	s.passed = t.ordinalOf(s.next)
}

// firstLocked is the lowest group that the track has or that its source has promised. It is unset until the source has
// stated its start and sent a group.
func (t *Track) firstLocked() Limit {
	if !t.start.named.Set || len(t.groups) == 0 {
		return Limit{}
	}
	return Limit{Set: true, V: min(t.groups[0].Sequence, t.start.named.V)}
}

// floorLocked is the lowest group that the reader gets. When another reader asks for more of the past, the source sends
// groups below the start that this one was told (SUBSCRIBE_START in moq-lite); those are not for a viewer, who has gone on
// from there. Relays and archives sort groups themselves, and get them.
func (s *Subscription) floorLocked() uint64 {
	if s.first {
		return max(s.floor, s.sinceFloorLocked(), s.t.start.original.V)
	}
	return max(s.floor, s.sinceFloorLocked())
}

func (s *Subscription) moveFloorLocked() {
	s.first = false
	switch s.opts.Start.Kind {
	case StartAt:
		s.floor = s.opts.Start.Group
	case StartFresh:
		s.floor = 0
	case StartLatest:
		if g := s.t.edgeLocked(); g != nil {
			s.floor = max(s.floor, g.Sequence)
		}
	}
}

// origins is what a track knows about where its feed begins.
type origins struct {
	due   bool   // the feed will report it
	known bool   // it has, or never will
	named Limit  // first group of the feed
	gone  uint64 // one past the highest group that was removed
	// original is the first group at the time when readers first asked for more of the past.
	original Limit
}

// AwaitStart announces that SetStart will be called when the first group is on its way or, if the
// source does not report its start, SkipStart.
func (w *TrackWriter) AwaitStart(named bool) {
	t := w.t
	t.mu.Lock()
	defer t.mu.Unlock()
	stated := t.feeds.shared && t.start.named.Set // by another publisher, and this one may not have the track
	if len(t.groups) == 0 && w.feed.state != feedSecond && !stated {
		t.start = origins{due: true, known: !named}
	}
}

// SetStart reports that the feed has no earlier groups.
func (w *TrackWriter) SetStart(sequence uint64) {
	t := w.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if w.feed == t.feeds.newest() || w.feed.live() && !t.start.named.Set {
		t.start.due, t.start.known, t.start.named = false, true, Limit{Set: true, V: sequence}
		t.notifyLocked()
	}
}

// SkipStart reports that the source does not say where it begins, so what has arrived by now
// counts.
func (w *TrackWriter) SkipStart() {
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	w.t.start.due, w.t.start.known = false, true
	w.t.notifyLocked()
}

// Joined returns the newest frame that existed when the reader subscribed. ok is false if there was
// none. If the source had more than this process, it is the first frame of what the source sends;
// Joined waits until that is known or ctx ends. A source of objects reports its own largest.
func (s *Subscription) Joined(ctx context.Context) (sequence uint64, frame int, ok bool) {
	if s.met {
		return s.group, s.frame, true
	}
	t := s.t
	t.mu.Lock()
	reported, stated := t.reported, s.objects && t.properties != nil
	t.mu.Unlock()
	if stated && !reported.known {
		return 0, 0, false
	}
	if t.b.sourced {
		t.wait(ctx, func() bool {
			return t.start.known || len(t.groups) > 0 && !t.start.due || t.complete || t.err != nil
		})
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	named := t.start.named
	if stated && (!named.Set || named.V == reported.group) { // otherwise the reader starts in another group
		return reported.group, reported.frame, true
	}
	return named.V, 0, named.Set && named.V > 0
}

// First returns the lowest group that the reader gets: one that is available, or that the source
// will still send. stated: the source has reported its start, so no lower one will follow. ok is
// false until that is known or a group is available.
func (s *Subscription) First() (sequence uint64, stated, ok bool) {
	t := s.t
	s.lock()
	defer s.unlock()
	floor := s.floorLocked()
	first, owed := s.lowest, max(floor, t.start.gone)
	for _, g := range t.groups[indexOf(t.groups, floor):] {
		if !s.staleLocked(g) && (s.objects || g.set == nil || !g.set.headless()) {
			first = min(first, g.Sequence)
			break
		}
		owed = max(owed, g.Sequence+1)
	}
	if t.start.named.Set && first != math.MaxUint64 {
		first = min(first, max(owed, t.start.named.V))
	}
	return first, t.start.named.Set, first != math.MaxUint64 && !(t.start.due && !t.complete)
}

// Lowest returns the first group with a frame from the lowest on that Next has returned, or MaxUint64. expired: any group
// below it would be too old for the reader, so the source need not send those that First has promised.
func (s *Subscription) Lowest() (sequence uint64, expired bool) {
	t := s.t
	s.lock()
	defer s.unlock()
	i := indexOf(t.framed, s.lowest)
	if i == len(t.framed) {
		return math.MaxUint64, false
	}
	if sequence = t.framed[i].Sequence; sequence == 0 || t.info == nil || t.info.MaxAge == 0 {
		return sequence, false
	}
	age := min(max(s.opts.MaxAge, overlap), t.info.MaxAge) // as for the first groups, see earlyLocked
	return sequence, t.supersededLocked(&Group{Sequence: sequence - 1}, t.info.units(age))
}

// notePromisedLocked remembers an expired group that First may promise. A reader that asks for the newest group in
// moq-lite-06 does so with MaxAge 0, raises that when it is told its start, and then waits for all groups from there.
func (s *Subscription) notePromisedLocked(g *Group) {
	if s.t.b.sourced && len(s.promised) < maxOvertaken && s.mayPromiseLocked(g) {
		s.promised = append(s.promised, g)
	}
}

func (s *Subscription) mayPromiseLocked(g *Group) bool {
	switch {
	case g.arrival < s.joined: // it expires sooner than a lower group that arrives afterwards
		return !s.behindLocked(g, overlap)
	case g.Sequence > s.lowest: // also below the source's start: another reader may have asked for more of the past
		return s.inFirstBurstLocked(g)
	}
	return s.earlyLocked(g)
}

// returnPromisedLocked parks those groups, so that they are judged again. The reader misses those that are too old.
func (s *Subscription) returnPromisedLocked() {
	for _, g := range s.promised {
		if g.err == nil && !s.staleLocked(g) {
			s.parked = append(s.parked, g)
		} else if g.Sequence > s.lowest {
			s.missLocked(omissionOf(g, cmp.Or(g.err, ErrExpired)))
		}
	}
	s.promised = nil
}
