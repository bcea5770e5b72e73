package sequence

import "time"

// Extend is for a reader that is told of no arrivals, and fetches one group after the other from the one that it
// expects. It adds the next few groups, as far as they are below end. Each is fetched after the time that wait returns.
func (q *Queue[T]) Extend(now time.Time, end uint64, unused Declarations, wait func(group uint64) time.Duration) {
	for q.top < end && len(q.slots) < max(q.Policy.Fetches, 2) {
		s := &Slot[T]{first: q.top, last: q.top, since: now, judged: true, fetchAt: now.Add(wait(q.top))}
		if first, last, ok := unused(q.top); ok && first <= q.top {
			s = declaredSlot[T](q.top, last, now)
		}
		q.slots, q.top = append(q.slots, s), s.last+1
	}
}

// Lacking returns the group whose turn it is, if it could not be fetched.
func (q *Queue[T]) Lacking() (group uint64, ok bool) {
	if len(q.slots) == 0 || q.slots[0].state != absent || !q.slots[0].refused {
		return 0, false
	}
	return q.slots[0].first, true
}

// Retry has the group that is lacking fetched once more.
func (q *Queue[T]) Retry() { q.slots[0].refused = false }

// Postpone keeps the group that is lacking from being given up before a time.
func (q *Queue[T]) Postpone(until time.Time) {
	s := q.slots[0]
	s.wait = max(s.wait, until.Sub(s.since))
}

// Awaits returns until when a group that has been overtaken is expected; zero = it is not.
func (q *Queue[T]) Awaits(group uint64) time.Time {
	i, ok := q.find(group)
	if !ok || q.numbering.sparse() {
		return time.Time{}
	}
	return q.slots[i].since.Add(q.slots[i].wait)
}
