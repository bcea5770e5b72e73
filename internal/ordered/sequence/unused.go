package sequence

import (
	"slices"
	"time"
)

// Declarations returns the lowest run of numbers that the publisher has declared unused, and that ends at or above from.
type Declarations func(from uint64) (first, last uint64, ok bool)

func declaredSlot[T any](first, last uint64, since time.Time) *Slot[T] {
	return &Slot[T]{first: first, last: last, since: since, reason: Unused, judged: true, refused: true, declared: true}
}

// Declare stops waiting for the numbers that are unused. They become gaps with [Gap.Declared].
func (q *Queue[T]) Declare(unused Declarations) {
	for i := 0; i < len(q.slots); i++ {
		s := q.slots[i]
		if s.state != absent || s.declared || s.frame > 0 && s.reason != Missing || s.reason == Expired {
			continue
		}
		first, last, ok := unused(s.first)
		if !ok || first > s.last {
			continue
		}
		hole := declaredSlot[T](max(first, s.first), min(last, s.last), s.since)
		var parts []*Slot[T]
		if s.first < hole.first {
			parts = append(parts, s.remainder(s.first, hole.first-1))
		}
		parts = append(parts, hole)
		if hole.last < s.last {
			parts = append(parts, s.remainder(hole.last+1, s.last))
		}
		q.slots = slices.Replace(q.slots, i, i+1, parts...)
	}
}

// remainder returns a part of a hole that the publisher has not declared unused, unlike the numbers next to it.
func (s *Slot[T]) remainder(first, last uint64) *Slot[T] {
	part := new(*s)
	part.first, part.last = first, last
	if first > s.first {
		part.frame = 0
	}
	if !s.doubtful {
		part.judged, part.certain = true, true
	}
	if s.refusals > 0 || s.fromTop { // the numbers that were tried may have been unused
		part.refused, part.fromTop, part.refusals = false, false, 0
	}
	return part
}
