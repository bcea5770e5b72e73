package sequence

import (
	"slices"
	"time"
)

// Expect notes that the groups from one on are owed. An ordered reader that has begun ignores it.
func (q *Queue[T]) Expect(now time.Time, group uint64) {
	switch {
	case !q.known:
		q.known, q.low, q.top = true, group, group
	case group < q.low && (q.Policy.Unordered || !q.begun):
		if hole := q.addHole(now, group, q.low); hole != nil {
			hole.doubtful, hole.judged = q.Policy.Unordered, !q.Policy.Unordered
		}
		q.low = group
	}
}

// Want notes that a group was wanted even if it is below the first one that was delivered, which makes it a gap.
func (q *Queue[T]) Want(group uint64) {
	if q.begun && !q.Policy.Unordered && group < q.low {
		q.tooLate(group)
	}
}

// SkipFrames notes that the frames of a group below an index are not wanted. Call it before the group has a slot.
func (q *Queue[T]) SkipFrames(group uint64, below int) { q.startGroup, q.startFrame = group, below }

// firstFrame returns the first frame that is wanted of a group.
func (q *Queue[T]) firstFrame(group uint64) int {
	if group == q.startGroup {
		return q.startFrame
	}
	return 0
}

// AwaitFirst sets how long an ordered reader that has not begun waits for groups below the lowest that is here: for
// those that it expects, or else for any.
func (q *Queue[T]) AwaitFirst(expected, others time.Duration) {
	if q.begun || q.Policy.Unordered || len(q.slots) == 0 {
		return
	}
	q.holdingBack = 0
	if s := q.slots[0]; s.state == absent && s.reason == Missing {
		s.wait = expected
	} else if s.first > 0 {
		q.holdingBack = others
	}
}

// heldUntil returns when the first group stops waiting for lower ones.
func (q *Queue[T]) heldUntil() time.Time {
	if q.begun || q.ended || q.pressed || q.holdingBack == 0 || len(q.slots) == 0 {
		return time.Time{}
	}
	return q.slots[0].since.Add(q.holdingBack)
}

// Forget stops waiting for the holes that lie within a range, without a gap. Their groups are still read if they come.
func (q *Queue[T]) Forget(first, last uint64) {
	q.slots = slices.DeleteFunc(q.slots, func(s *Slot[T]) bool {
		within := s.state == absent && s.reason == Missing && first <= s.first && s.last <= last
		if within {
			q.remember(s.gap(Missing))
		}
		return within
	})
}

// Unfinished notes a group that an earlier reader has left incomplete. It is fetched unless it arrives.
func (q *Queue[T]) Unfinished(now time.Time, group uint64) {
	if _, ok := q.find(group); !ok {
		s := &Slot[T]{first: group, last: group, since: now, reason: Reset, judged: true}
		s.fetchAt = now.Add(q.Policy.FetchAfter)
		q.insert(s)
	}
}
