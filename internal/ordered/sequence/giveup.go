package sequence

import (
	"cmp"
	"time"
)

// Pressure is what the caller knows about the groups that wait.
type Pressure[T any] struct {
	// Full: more bytes wait than the caller allows.
	Full bool
	// Stale reports whether a group has passed the maximum age; nil = none does.
	Stale func(T) bool
}

// Verdict is a gap, or else when to ask again.
type Verdict[T any] struct {
	Gap    Gap
	Source T // of the group that was given up
	OK     bool
	Next   time.Time // zero = only after an event
}

// GiveUp returns the next gap that is due. The caller has read all that is readable, and told the queue of all
// arrivals.
func (q *Queue[T]) GiveUp(now time.Time, p Pressure[T]) (v Verdict[T]) {
	if len(q.late) > 0 {
		v.Gap, v.OK, q.late = q.late[0], true, q.late[1:]
		return v
	}
	if q.Policy.Unordered {
		return q.giveUpAny(now)
	}
	if len(q.slots) == 0 {
		return v
	}
	if held := q.heldUntil(); now.Before(held) {
		if p.Full || q.stale(p) {
			held, q.pressed = now, true
		}
		return Verdict[T]{Next: held}
	}
	s := q.slots[0]
	q.judge(now, s)
	reason, due := q.due(now, s)
	switch waiting := len(q.slots) > 1; {
	case reason == Unused:
	case waiting && q.stale(p):
		reason, due = Expired, now
	case waiting && p.Full:
		reason, due = Overflow, now
	}
	if due.IsZero() || now.Before(due) {
		return Verdict[T]{Next: due}
	}
	return q.pass(now, s, reason)
}

// stale reports whether the lowest group that is here has expired, and with it all before it.
func (q *Queue[T]) stale(p Pressure[T]) bool {
	for _, s := range q.slots {
		if s.state == here {
			return p.Stale != nil && p.Stale(s.Source)
		}
	}
	return false
}

// Lagging gives up the group whose turn it is, if a later one has waited for [Policy.MaxLag].
func (q *Queue[T]) Lagging(now time.Time) (v Verdict[T]) {
	if q.Policy.MaxLag == 0 || len(q.slots) < 2 || now.Sub(q.slots[1].since) < q.Policy.MaxLag {
		return v
	}
	return q.pass(now, q.slots[0], Slow)
}

func (q *Queue[T]) giveUpAny(now time.Time) (v Verdict[T]) {
	var oldest [here + 1]*Slot[T]
	var count [here + 1]int
	for _, s := range q.slots {
		count[s.state]++
		oldest[s.state] = cmp.Or(oldest[s.state], s)
		q.judge(now, s)
		reason, due := q.due(now, s)
		if !due.IsZero() && !now.Before(due) {
			return q.pass(now, s, reason)
		}
		v.Next = earlier(v.Next, due)
	}
	if count[absent] > maxHoles {
		return q.pass(now, oldest[absent], Overflow)
	}
	if count[here] > cmp.Or(q.Policy.MaxOpen, maxHoles) {
		due := oldest[here].since.Add(q.Policy.Grace)
		if !now.Before(due) {
			return q.pass(now, oldest[here], Overflow)
		}
		v.Next = earlier(v.Next, due)
	}
	return v
}

// judge asks the numbering whether a hole is made of groups. An ordered reader must not wait for one that is not; an
// unordered one can put the question off until it has seen more.
func (q *Queue[T]) judge(now time.Time, s *Slot[T]) {
	if s.judged || s.state != absent {
		return
	}
	due := q.ended || !now.Before(s.since.Add(s.wait)) || q.wantsFetch(s) && !now.Before(s.fetchAt)
	unlikely := q.numbering.sparse() || s.doubtful && !q.numbering.dense
	switch {
	case unlikely && (due || !q.Policy.Unordered):
		s.judged, s.refused = true, true
		s.wait, s.reason = 0, Unused
	case due:
		s.judged = true
		q.numbering.empty++
	}
}

// due returns when and why a slot is given up if nothing happens; zero = never.
func (q *Queue[T]) due(now time.Time, s *Slot[T]) (Reason, time.Time) {
	switch {
	case q.wantsFetch(s) && q.Policy.Unordered && s.reason != Missing:
		// A broken group waits only so long for its turn to be fetched.
		return s.reason, s.fetchAt.Add(q.Policy.Deadline)
	case s.state != absent || q.wantsFetch(s):
		return Slow, q.slowAt(s)
	case q.ended:
		return s.reason, now
	}
	return s.reason, s.since.Add(s.wait)
}

// slowAt returns when the first slot of an ordered reader has held up the second for too long; zero = never.
func (q *Queue[T]) slowAt(s *Slot[T]) (due time.Time) {
	if q.Policy.Unordered || len(q.slots) < 2 || s != q.slots[0] || s.state == absent {
		return due
	}
	overtaken := q.slots[1].since
	if q.Policy.MaxLag != 0 {
		due = overtaken.Add(q.Policy.MaxLag)
	}
	if q.Policy.Stall != 0 {
		due = earlier(due, later(overtaken, s.active).Add(q.Policy.Stall))
	}
	return due
}

// pass gives up a slot, together with the holes that follow it directly and are due for the same reason.
func (q *Queue[T]) pass(now time.Time, s *Slot[T], reason Reason) Verdict[T] {
	gap := s.gap(reason)
	gap.Doubtful = reason == Unused || reason == Missing && q.numbering.adjacent == 0 && !s.certain
	q.Remove(s)
	if s.state == fetching && s.rest != nil { // or the next number would be fetched and given up, through the whole hole
		s.rest.refuse()
	}
	for s.state == absent && reason == Missing {
		i, ok := q.find(gap.Last + 1)
		if !ok {
			break
		}
		next := q.slots[i]
		if why, due := q.due(now, next); why != Missing || next.frame > 0 || now.Before(due) {
			break
		}
		gap.Last = next.last
		q.Remove(next)
	}
	q.begun = true
	q.remember(gap)
	return Verdict[T]{Gap: gap, Source: s.Source, OK: true}
}

func (s *Slot[T]) gap(reason Reason) Gap {
	return Gap{First: s.first, Last: s.last, Frame: s.frame, Reason: reason, Declared: s.declared && reason == Unused, Err: s.err}
}

func (q *Queue[T]) remember(gap Gap) {
	q.passed = append(q.passed[max(len(q.passed)+1-maxHoles, 0):], gap)
}

// LowestHole returns the last number of the lowest range that has not arrived.
func (q *Queue[T]) LowestHole() (last uint64, ok bool) {
	for _, s := range q.slots {
		if s.missing() {
			return s.last, true
		}
	}
	return 0, false
}

func (s *Slot[T]) missing() bool { return s.state == absent && s.reason == Missing }

// Skipped notes that the subscription has left out some groups, which may be in the hole that ends with last. expired:
// that group is one of them and was too old. A hole that would pass for unused numbers counts as expired in any case.
func (q *Queue[T]) Skipped(last, groups uint64, expired bool) {
	i, ok := q.find(last)
	if !ok || !q.slots[i].missing() {
		return
	}
	if s := q.slots[i]; expired && s.last-s.first < groups || q.numbering.sparse() && !s.judged {
		s.judged, s.refused = true, true
		s.wait, s.reason = 0, Expired
	}
}

// Refused returns the groups that the publisher has refused, and that are awaited in case they come late.
func (q *Queue[T]) Refused() (gaps []Gap) {
	for _, s := range q.slots {
		if s.state == absent && s.refused && s.reason != Unused {
			gaps = append(gaps, s.gap(s.reason))
		}
	}
	return gaps
}

// earlier returns the earlier of two times, of which zero means never.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

func later(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}
