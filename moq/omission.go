package moq

import (
	"cmp"
	"errors"
	"slices"
)

// A viewer on MoQ Transport must learn of a group or subgroup that it never gets, because both protocols allow gaps in
// their numbers. So a track remembers what it has refused or removed, and each subscription collects what it has missed.

// maxOmissions is how many groups with a loss are remembered. Earlier ones are then reported by later ones.
const maxOmissions = 64

// omission is a group of frames, or the last subgroup of a group, that is no longer among the arrivals.
type omission struct {
	Subgroup
	whole             bool // it is a group of frames, so Subgroup means nothing
	sequence, arrival uint64
	err               error
}

func omissionOf(g *Group, err error) omission {
	o := omission{whole: g.sub == nil, sequence: g.Sequence, arrival: g.arrival, err: err}
	if !o.whole {
		o.Subgroup = g.sub.Subgroup
	}
	return o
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

// group returns an empty group or subgroup that has ended with the error.
func (o omission) group(t *Track) *Group {
	g := &Group{Sequence: o.sequence, track: t}
	if !o.whole {
		g.sub = &subgroup{Subgroup: Subgroup{ID: o.ID, Priority: o.Priority, Partial: true}, set: new(objectSet)}
	}
	g.endLocked(o.err)
	return g
}

// Omit records that a subgroup has ended with err before any of its objects was stored.
func (w *TrackWriter) Omit(sequence uint64, h Subgroup, err error) {
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	w.t.omitLocked(w.feed, sequence, h, err)
}

// OmitGroup records that the source has had a group of frames, and does not deliver it because of err. It does nothing
// if the group has arrived.
func (w *TrackWriter) OmitGroup(sequence uint64, err error) {
	t := w.t
	t.mu.Lock()
	defer t.mu.Unlock()
	removed := slices.ContainsFunc(t.omissions, func(o omission) bool { return o.sequence == sequence })
	if t.reliesOnLocked(w.feed) && t.findLocked(sequence) == nil && !removed {
		t.announceLocked(omission{whole: true, sequence: sequence, err: err})
	}
}

// reliesOnLocked reports whether the readers lose what f fails to bring.
func (t *Track) reliesOnLocked(f *feed) bool { return t.err == nil && f.live() && !t.feeds.besides(f) }

// omitLocked tells the readers of a subgroup that f has failed to bring, unless they get it anyway.
func (t *Track) omitLocked(f *feed, sequence uint64, h Subgroup, err error) {
	if !t.reliesOnLocked(f) {
		return
	}
	if g := t.findLocked(sequence); g != nil && g.set != nil {
		if slices.ContainsFunc(g.set.subgroups, func(sub *Group) bool { return sub.sub.ID == h.ID }) {
			return
		}
		g.set.damaged = true
	}
	t.announceLocked(omission{Subgroup: h, sequence: sequence, err: err})
}

// announceLocked makes something arrive and removes it at once, so subscriptions miss it as if it had expired.
func (t *Track) announceLocked(o omission) {
	g := o.group(t)
	t.arriveLocked(g)
	t.arrivals = cut(t.arrivals, len(t.arrivals)-1)
	t.omissions = appendOmission(t.omissions, omissionOf(g, o.err))
	t.notifyLocked()
}

// noteRemovedLocked remembers a group of frames for the readers that have not come to it. Most tracks have no reader
// who asks, and need no memory for that.
func (t *Track) noteRemovedLocked(g *Group, err error) {
	if t.reporters > 0 && g.set == nil {
		t.omissions = appendOmission(t.omissions, omissionOf(g, err))
	}
}

// missRemovedLocked collects what was removed from the cursor up to arrival n.
func (s *Subscription) missRemovedLocked(n uint64) {
	for _, o := range s.t.omissions {
		if s.next <= o.arrival && o.arrival < n {
			s.missLocked(o)
		}
	}
}

// missExpiredLocked collects a group or subgroup that Next has come to too late. A relay that has not stated its age
// may still get one that was promised.
func (s *Subscription) missExpiredLocked(g *Group) {
	if !s.awaitsAgeLocked() || newest(s.promised) != g {
		s.missLocked(omissionOf(g, cmp.Or(g.failureLocked(), ErrExpired)))
	}
}

// awaitsAgeLocked reports whether the reader is a relay that may be about to raise its age, see notePromisedLocked.
func (s *Subscription) awaitsAgeLocked() bool { return !s.viewer && s.opts.MaxAge == 0 }

// missLocked collects a loss that the reader wants, unless it is older than the subscription.
func (s *Subscription) missLocked(o omission) {
	wanted := o.sequence >= s.floorLocked() && (!s.opts.End.Set || o.sequence <= s.opts.End.V)
	if wanted && o.arrival >= s.joined {
		s.collectLocked(o)
	}
}

// collectLocked collects a loss of a kind that the reader asks about, unless its group has just been reported.
func (s *Subscription) collectLocked(o omission) {
	asked := s.objects
	if o.whole {
		asked = s.reportsGroups && !s.t.replacedLocked(o)
	}
	if asked && s.lastMissed != (Limit{Set: true, V: o.sequence}) {
		s.missed = appendOmission(s.missed, o)
	}
}

// replacedLocked reports whether a group of frames has only made way for a newer one in a track with a maximum age of 0,
// such as a catalog. That is no loss, and some clients take a reset on a catalog for the end of the broadcast.
func (t *Track) replacedLocked(o omission) bool {
	return t.info != nil && t.info.MaxAge == 0 && errors.Is(o.err, ErrExpired)
}

// Miss makes NextMissed return the group or subgroup of r, which the reader has given up.
func (s *Subscription) Miss(r *GroupReader, err error) {
	s.lock()
	defer s.unlock()
	s.collectLocked(omissionOf(r.g, err))
}

// HasMissed reports whether NextMissed has a result.
func (s *Subscription) HasMissed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.missed) > 0
}

// NextMissed returns a subgroup that Next has left out because of a limit or because it had expired, or with
// [SubscribeOptions.ReportGroups] also a group of frames. The cursor is empty, and its Err is the reason. One subgroup
// stands for all that its group has lost at that time.
func (s *Subscription) NextMissed() (r GroupReader, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.missed) == 0 {
		return r, false
	}
	o := s.missed[0]
	s.missed = slices.Delete(s.missed, 0, 1)
	s.lastMissed = Limit{Set: true, V: o.sequence}
	return GroupReader{g: o.group(s.t)}, true
}
