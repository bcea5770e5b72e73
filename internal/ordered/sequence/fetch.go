package sequence

import (
	"slices"
	"time"
)

// maxRefusals is how many groups in a row a publisher may lack, until we stop asking for their neighbours.
const maxRefusals = 4

func (q *Queue[T]) wantsFetch(s *Slot[T]) bool {
	return q.Policy.Fetches > 0 && s.state == absent && !s.refused
}

// NeverFetch keeps a group that has broken off from being fetched.
func (s *Slot[T]) NeverFetch() { s.refused = true }

// FetchAt puts off the fetch of a group that has broken off.
func (s *Slot[T]) FetchAt(at time.Time) { s.fetchAt = at }

// Fetch returns a group that the caller has to fetch now, or nil and when to ask again; zero = only after an event.
//
// An unordered reader asks for the newest first, which the publisher is most likely to have. An ordered one asks for
// those that it needs next. If the publisher lacks them, it works down from the top of the hole, and then gives up.
func (q *Queue[T]) Fetch(now time.Time) (_ *Slot[T], next time.Time) {
	if q.Policy.Fetches == 0 || q.busy() >= q.Policy.Fetches {
		return nil, next
	}
	candidates := slices.Backward(q.slots)
	if !q.Policy.Unordered {
		candidates = slices.All(q.slots)
	}
	holes, unused := 0, uint64(0) // the declared slots so far, and their numbers
	for i, s := range candidates {
		if !q.Policy.Unordered && i-holes >= q.Policy.Fetches+maxRefusals {
			break
		}
		if s.declared {
			holes, unused = holes+1, unused+s.last-s.first+1
		}
		if !q.wantsFetch(s) || !q.Policy.Unordered && !s.fromTop && !q.withinReach(s, unused) {
			continue
		}
		q.judge(now, s)
		if s.refused {
			next = now // its gap is due
			continue
		}
		if now.Before(s.fetchAt) && (!q.ended || s.attempts > 0) {
			next = earlier(next, s.fetchAt)
			continue
		}
		return q.request(now, i), next
	}
	return nil, next
}

// withinReach reports whether an ordered reader needs a slot soon, before which so many numbers are unused.
func (q *Queue[T]) withinReach(s *Slot[T], unused uint64) bool {
	return s.first-q.slots[0].first-unused < uint64(q.Policy.Fetches)
}

// busy counts the fetches that run. An ordered reader does not count those that only wait for their turn.
func (q *Queue[T]) busy() (n int) {
	slots := q.slots
	if !q.Policy.Unordered {
		slots = slots[:min(len(slots), 2*(3*q.Policy.Fetches+2*maxRefusals))]
	}
	for _, s := range slots {
		if s.state == fetching || q.Policy.Unordered && s.state == here && s.fetched {
			n++
		}
	}
	return n
}

func (q *Queue[T]) request(now time.Time, i int) *Slot[T] {
	hole := q.slots[i]
	group := hole.first
	if q.Policy.Unordered || hole.fromTop {
		group = hole.last
	}
	s := q.carve(i, group)
	if s != hole {
		s.rest = hole
	}
	s.state, s.active, s.fetched = fetching, now, true
	s.attempts++
	return s
}

// Found notes that a fetch has begun to bring its group.
func (q *Queue[T]) Found(now time.Time, s *Slot[T]) {
	s.state, s.active = here, now
	q.refusals = 0
	if s.rest != nil {
		s.rest.refusals = 0
	}
	if s.reason == Missing {
		q.saw(now, true)
	}
}

// Fail notes that a fetch has failed. final: the publisher lacks the group, which can now only arrive late.
func (q *Queue[T]) Fail(now time.Time, s *Slot[T], err error, final bool) {
	s.state, s.err, s.fetched = absent, err, false
	s.fetchAt = now.Add(q.Policy.RetryAfter)
	s.refused = final || s.attempts > q.Policy.Retries
	if broke := s.frame > 0 || !final && s.wait < q.Policy.Grace; broke && s.reason != Expired {
		s.wait, s.reason = q.Policy.Grace, Reset
		if !final {
			s.since = now
		}
	}
	switch {
	case !s.refused || s.frame > 0:
	case q.Policy.Unordered:
		q.refuseBelow(s)
	case s.rest != nil:
		s.rest.refuse()
	}
}

// refuseBelow counts a refusal. A publisher that lacks several groups in a row has none of the older ones either.
func (q *Queue[T]) refuseBelow(lacked *Slot[T]) {
	q.refusals++
	if q.refusals < maxRefusals {
		return
	}
	q.refusals = 0
	for _, s := range q.slots {
		if s.last < lacked.first && s.state == absent && s.reason == Missing {
			s.refused = true
		}
	}
}

// refuse counts the refusal of a group that was taken from the range.
func (s *Slot[T]) refuse() {
	s.refusals++
	if s.refusals >= maxRefusals && s.state == absent {
		s.refused = s.refused || s.fromTop
		s.fromTop, s.refusals = true, 0
	}
}
