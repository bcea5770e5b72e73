package moq

import (
	"cmp"
	"slices"
)

// A reader of objects must learn of a subgroup that it never gets, because MoQ Transport allows gaps in all ids. So a
// track remembers which subgroups it has refused or removed, and each subscription collects those that it has missed.

// maxOmissions is how many groups with a missed subgroup are remembered. Earlier ones are then reported by later ones.
const maxOmissions = 64

// omission is the last subgroup of a group that is no longer among the arrivals.
type omission struct {
	Subgroup
	sequence, arrival uint64
	err               error
}

func omissionOf(sub *Group, err error) omission {
	return omission{Subgroup: sub.sub.Subgroup, sequence: sub.Sequence, arrival: sub.arrival, err: err}
}

// appendOmission adds o to a list that has each group once, and drops the oldest if it is full.
func appendOmission(list []omission, o omission) []omission {
	if n := len(list); n > 0 && list[n-1].sequence == o.sequence {
		list = list[:n-1]
	}
	if len(list) == maxOmissions {
		list = slices.Delete(list, 0, 1)
	}
	return append(list, o)
}

// subgroup returns a subgroup without objects that has ended with the error.
func (o omission) subgroup(t *Track) *Group {
	h := Subgroup{ID: o.ID, Priority: o.Priority, Partial: true}
	sub := &Group{Sequence: o.sequence, track: t, sub: &subgroup{Subgroup: h, set: new(objectSet)}}
	sub.endLocked(o.err)
	return sub
}

// Omit records that a subgroup has ended with err before any of its objects was stored.
func (w *TrackWriter) Omit(sequence uint64, h Subgroup, err error) {
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	w.t.omitLocked(w.feed, sequence, h, err)
}

// omitLocked tells the readers of a subgroup that f has failed to bring, unless they get it anyway.
func (t *Track) omitLocked(f *feed, sequence uint64, h Subgroup, err error) {
	if t.err != nil || !f.live() || t.feeds.besides(f) {
		return
	}
	if g := t.findLocked(sequence); g != nil && g.set != nil {
		if slices.ContainsFunc(g.set.subgroups, func(sub *Group) bool { return sub.sub.ID == h.ID }) {
			return
		}
		g.set.damaged = true
	}
	// It arrives and is removed at once, so subscriptions miss it like one that has expired.
	sub := omission{Subgroup: h, sequence: sequence, err: err}.subgroup(t)
	t.arriveLocked(sub)
	t.arrivals = cut(t.arrivals, len(t.arrivals)-1)
	t.omissions = appendOmission(t.omissions, omissionOf(sub, err))
	t.notifyLocked()
}

// missRemovedLocked collects the subgroups that were removed from the cursor up to arrival n.
func (s *Subscription) missRemovedLocked(n uint64) {
	if !s.objects {
		return
	}
	for _, o := range s.t.omissions {
		if s.next <= o.arrival && o.arrival < n {
			s.missLocked(o)
		}
	}
}

// missExpiredLocked collects a subgroup that Next has come to too late. A relay may still get one that was promised.
func (s *Subscription) missExpiredLocked(g *Group) {
	if g.sub != nil && (s.viewer || newest(s.promised) != g) {
		s.missLocked(omissionOf(g, cmp.Or(g.failureLocked(), ErrExpired)))
	}
}

// missLocked collects a subgroup that the reader wants, unless it is older than the subscription.
func (s *Subscription) missLocked(o omission) {
	wanted := o.sequence >= s.floorLocked() && (!s.opts.End.Set || o.sequence <= s.opts.End.V)
	if wanted && o.arrival >= s.joined {
		s.miss(o)
	}
}

// miss collects a subgroup, unless its group has just been reported. The caller holds s.mu.
func (s *Subscription) miss(o omission) {
	if s.lastMissed != (Limit{Set: true, V: o.sequence}) {
		s.missed = appendOmission(s.missed, o)
	}
}

// Miss makes NextMissed return the subgroup of r, which the reader has given up. It ignores whole groups.
func (s *Subscription) Miss(r *GroupReader, err error) {
	if r.g.sub == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.miss(omissionOf(r.g, err))
}

// HasMissed reports whether NextMissed has a result.
func (s *Subscription) HasMissed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.missed) > 0
}

// NextMissed returns a subgroup that Next has left out because of a limit or because it had expired. The cursor has no
// objects, and its Err is the reason. One subgroup stands for all that its group has lost at that time.
func (s *Subscription) NextMissed() (r GroupReader, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.missed) == 0 {
		return r, false
	}
	o := s.missed[0]
	s.missed = slices.Delete(s.missed, 0, 1)
	s.lastMissed = Limit{Set: true, V: o.sequence}
	return GroupReader{g: o.subgroup(s.t)}, true
}
