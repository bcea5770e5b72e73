// Package sequence decides in which order the groups of a track are read, how long a missing one is awaited, which are
// fetched and which are given up. It has no clock, lock or goroutine: package ordered brings those.
//
// A [Queue] is a sorted list of slots, one for each group that is unfinished, and one for each range of numbers that
// has not arrived. So nothing costs time or memory per missing number.
package sequence

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"time"
)

// AtOnce is a [Policy.Stall] that leaves a group as soon as a later one has arrived.
const AtOnce = -time.Nanosecond

// Policy is what a reader's caller decides. The zero value waits for nothing that has not begun, and never fetches.
type Policy struct {
	// Deadline is how long a missing group is awaited after the next one has arrived. A fetch can take longer.
	Deadline time.Duration
	// Grace is the same for what nobody has promised: a reset group that may be sent again, and groups before the
	// first.
	Grace time.Duration
	// Stall is how long a group may bring nothing after a later one has arrived; 0 = until it expires.
	Stall time.Duration
	// MaxLag is how long a group is still read after a later one has arrived, even if the caller is to blame; 0 = no
	// limit.
	MaxLag time.Duration
	// Sparse expects the publisher to leave out numbers, until two groups are adjacent.
	Sparse bool

	// Unordered reads all groups side by side.
	Unordered bool
	// MaxOpen is how many unfinished groups an unordered reader keeps for longer than Grace; 0 = 1,024.
	MaxOpen int
	// Repeats lets an unordered reader read a group again that it has finished, for a caller that recognises it.
	Repeats bool

	// Fetches is how many groups are fetched at a time; 0 = none are.
	Fetches int
	// FetchAfter is how long a missing group is awaited before it is fetched. A reset one is fetched at once.
	FetchAfter time.Duration
	// Retries is how often a fetch is repeated, RetryAfter after it has failed, unless the publisher has refused it.
	Retries    int
	RetryAfter time.Duration
}

// maxHoles bounds the ranges that an unordered reader waits for, and the gaps that any reader remembers.
const maxHoles = 1024

type state uint8

const (
	absent   state = iota // not arrived, or reset
	fetching              // requested, and nothing of it has arrived
	here                  // it can be read from its source
)

// Slot is a group that is not finished, or a range of absent ones. T is what the caller reads a group from.
type Slot[T any] struct {
	// Source belongs to the caller.
	Source T

	first, last uint64
	frame       int // the next one to deliver
	state       state
	since       time.Time     // when it arrived or, if absent, when the wait for it began
	active      time.Time     // when it last brought data
	wait        time.Duration // after since, until it is given up while absent
	reason      Reason        // for giving it up while absent
	err         error
	judged      bool // the numbering has been consulted about it
	doubtful    bool // its numbers are groups only if the publisher is dense
	declared    bool // the publisher has declared its numbers unused
	certain     bool // it has declared those next to it unused, so this has a group

	fetchAt  time.Time
	attempts int      // fetches since the last new frame
	fetched  bool     // its source is a fetch
	refused  bool     // it is not fetched any more
	fromTop  bool     // its highest number is fetched first
	refusals int      // in a row, of groups that were taken from this range
	rest     *Slot[T] // the range from which it was taken for a fetch
}

// Group is the number of the slot's group.
func (s *Slot[T]) Group() uint64 { return s.first }

// Frame is the index of the next frame to deliver.
func (s *Slot[T]) Frame() int { return s.frame }

// Progress notes that data of the group has arrived.
func (s *Slot[T]) Progress(now time.Time) { s.active = now }

// Queue is the state of one reader.
type Queue[T any] struct {
	// Policy can be changed at any time, except for Unordered and Sparse.
	Policy Policy

	slots     []*Slot[T]
	passed    []Gap // the last gaps, whose groups may yet arrive
	late      []Gap // see tooLate
	numbering numbering
	refusals  int // in a row, of an unordered reader

	known       bool          // low and top are valid
	low, top    uint64        // the numbers from low to below top have had a slot
	begun       bool          // a frame or a gap has been delivered
	delivered   uint64        // the highest group of which a frame was delivered
	holdingBack time.Duration // how long the first group waits for lower ones that nobody has named
	pressed     bool          // the first group cannot wait any longer, whatever holdingBack says
	startGroup  uint64        // see SkipFrames
	startFrame  int
	ended       bool // no more groups arrive unless they are fetched
}

// New returns an empty queue.
func New[T any](p Policy) *Queue[T] {
	q := &Queue[T]{Policy: p}
	if p.Sparse {
		q.numbering.empty = sparseSteps
	}
	return q
}

// Len is the number of slots.
func (q *Queue[T]) Len() int { return len(q.slots) }

// Begun reports whether a frame or a gap has been delivered.
func (q *Queue[T]) Begun() bool { return q.begun }

// Arrive notes a group that has begun to arrive, perhaps not for the first time. The caller replaces the source of the
// slot. That is nil if the group is not wanted any more.
func (q *Queue[T]) Arrive(now time.Time, group uint64) *Slot[T] {
	s := q.slotFor(now, group)
	if s == nil {
		return nil
	}
	if s.state != here {
		s.since = now
	}
	s.state, s.active, s.fetched = here, now, false
	return s
}

func (q *Queue[T]) slotFor(now time.Time, group uint64) *Slot[T] {
	if i, ok := q.find(group); ok {
		return q.fill(now, i, group)
	}
	s := &Slot[T]{first: group, last: group, frame: q.firstFrame(group), judged: true}
	switch {
	case !q.known:
		q.known, q.low, q.top = true, group, group+1
		q.saw(now, false)
	case group >= q.top:
		q.saw(now, group == q.top && q.numbering.seen > 0)
		q.addHole(now, q.top, group)
		q.top = group + 1
	case group < q.low && (q.Policy.Unordered || !q.begun):
		q.saw(now, group+1 == q.low)
		q.addHole(now, group+1, q.low)
		q.low = group
	case !q.revive(s):
		return nil
	}
	q.insert(s)
	return s
}

// fill returns the slot of a group within the one at i.
func (q *Queue[T]) fill(now time.Time, i int, group uint64) *Slot[T] {
	hole := q.slots[i]
	if hole.state == here || hole.reason == Reset {
		return hole
	}
	adjacent := group == hole.last || group == hole.first && group > q.low
	s := q.carve(i, group)
	i, _ = q.find(group)
	if i > 0 && !q.Policy.Unordered {
		// A backlog comes newest first, so the wait for the lower groups begins anew.
		if below := q.slots[i-1]; below.state == absent && below.reason == Missing {
			below.since, below.fetchAt = now, now.Add(q.Policy.FetchAfter)
		}
	}
	q.saw(now, adjacent)
	return s
}

// carve splits the slot at i so that a group has its own, which it returns. The original keeps the lower numbers, if
// there are any, or else the higher.
func (q *Queue[T]) carve(i int, group uint64) *Slot[T] {
	hole := q.slots[i]
	if hole.first == hole.last {
		return hole
	}
	s, above := new(*hole), new(*hole)
	s.first, s.last, s.frame = group, group, 0
	above.first, above.frame = group+1, 0
	switch group {
	case hole.first:
		s.frame, hole.frame = hole.frame, 0
		hole.first++
		q.slots = slices.Insert(q.slots, i, s)
	case hole.last:
		hole.last--
		q.slots = slices.Insert(q.slots, i+1, s)
	default:
		hole.last = group - 1
		q.slots = slices.Insert(q.slots, i+1, s, above)
	}
	return s
}

// revive reports whether a group can still be read that was finished or given up, and sets the frame to go on with.
func (q *Queue[T]) revive(s *Slot[T]) bool {
	i := slices.IndexFunc(q.passed, func(g Gap) bool { return g.First <= s.first && s.first <= g.Last })
	if i < 0 {
		return q.Policy.Repeats
	}
	gap := q.passed[i]
	var rest []Gap
	if gap.First < s.first {
		rest = append(rest, Gap{First: gap.First, Last: s.first - 1, Frame: gap.Frame, Reason: gap.Reason, Declared: gap.Declared})
	} else {
		s.frame = gap.Frame
	}
	if s.first < gap.Last {
		rest = append(rest, Gap{First: s.first + 1, Last: gap.Last, Reason: gap.Reason, Declared: gap.Declared})
	}
	q.passed = slices.Replace(q.passed, i, i+1, rest...)
	q.passed = q.passed[max(len(q.passed)-maxHoles, 0):]
	if gap.Reason == Unused {
		q.numbering.empty = 0
	}
	if q.Policy.Unordered || s.first >= q.delivered {
		return true
	}
	if gap.Reason == Unused {
		q.tooLate(s.first)
	}
	return false
}

// tooLate notes a group that has arrived after its turn, and was not reported as lost. If too many wait to be reported,
// the last gap grows.
func (q *Queue[T]) tooLate(group uint64) {
	if len(q.late) < maxHoles {
		q.late = append(q.late, Gap{First: group, Last: group, Reason: Missing})
		return
	}
	last := &q.late[len(q.late)-1]
	last.First, last.Last = min(last.First, group), max(last.Last, group)
}

// saw counts a group. When that proves the publisher dense, an unordered reader wants the numbers that it had doubted.
// An ordered one that fetches wants those that it has not passed yet, as soon as the doubt ends.
func (q *Queue[T]) saw(now time.Time, adjacent bool) {
	if adjacent && q.numbering.sparse() && !q.Policy.Unordered && q.Policy.Fetches > 0 {
		for _, s := range q.slots {
			if s.state == absent && s.reason == Unused && !s.declared {
				s.judged, s.refused = false, false
				s.wait, s.reason = q.Policy.Deadline, Missing
			}
		}
	}
	if !q.numbering.saw(adjacent) || !q.Policy.Unordered {
		return
	}
	q.passed = slices.DeleteFunc(q.passed, func(g Gap) bool {
		doubted := g.Reason == Unused && !g.Declared
		if doubted {
			q.addHole(now, g.First, g.Last+1)
		}
		return doubted
	})
}

// addHole adds the numbers from first to below end, except those that have a slot. It returns the lowest new slot, or
// nil.
func (q *Queue[T]) addHole(now time.Time, first, end uint64) (lowest *Slot[T]) {
	for first < end {
		i, taken := q.find(first)
		if taken { // by a group that an earlier reader has left unfinished
			first = q.slots[i].last + 1
			continue
		}
		s := &Slot[T]{first: first, last: end - 1, frame: q.firstFrame(first), since: now, wait: q.Policy.Deadline}
		s.fetchAt = now.Add(q.Policy.FetchAfter)
		if i < len(q.slots) {
			s.last = min(s.last, q.slots[i].first-1)
		}
		q.slots = slices.Insert(q.slots, i, s)
		lowest, first = cmp.Or(lowest, s), s.last+1
	}
	return lowest
}

// find returns the position of the slot that has a group, or where it would be.
func (q *Queue[T]) find(group uint64) (i int, ok bool) {
	i = sort.Search(len(q.slots), func(i int) bool { return q.slots[i].last >= group })
	return i, i < len(q.slots) && q.slots[i].first <= group
}

func (q *Queue[T]) insert(s *Slot[T]) {
	i, _ := q.find(s.first)
	q.slots = slices.Insert(q.slots, i, s)
}

// Readable yields the groups whose turn it is. The loop must end after a call of Remove.
func (q *Queue[T]) Readable(now time.Time) iter.Seq[*Slot[T]] {
	return func(yield func(*Slot[T]) bool) {
		if now.Before(q.heldUntil()) {
			return
		}
		for _, s := range q.slots {
			if s.state == here && !yield(s) || !q.Policy.Unordered {
				return
			}
		}
	}
}

// Deliver notes that a frame was handed on.
func (q *Queue[T]) Deliver(s *Slot[T], frame int) {
	s.frame, s.attempts = frame+1, min(s.attempts, 1)
	q.begun, q.delivered = true, max(q.delivered, s.first)
}

// Remove forgets a group that has been read to its end, or that the caller does not want.
func (q *Queue[T]) Remove(s *Slot[T]) {
	switch i, _ := q.find(s.first); i {
	case 0:
		q.slots[0] = nil
		q.slots = q.slots[1:]
	default:
		q.slots = slices.Delete(q.slots, i, i+1)
	}
}

// Slot returns the slot of a group that is being read or fetched, or has broken off; nil = it has none of its own.
func (q *Queue[T]) Slot(group uint64) *Slot[T] {
	if i, ok := q.find(group); ok && q.slots[i].first == q.slots[i].last {
		return q.slots[i]
	}
	return nil
}

// Break notes that a group has ended early. An expired one is not sent again.
func (q *Queue[T]) Break(now time.Time, s *Slot[T], err error, expired bool) {
	if s.fetched {
		q.Fail(now, s, err, expired)
		return
	}
	s.state, s.err, s.judged = absent, err, true
	s.since, s.wait, s.reason = now, q.Policy.Grace, Reset
	s.fetchAt, s.attempts, s.refused, s.rest = now, 0, false, nil
	if i, _ := q.find(s.first); !q.Policy.Unordered && i+1 < len(q.slots) {
		s.since = q.slots[i+1].since
	}
	if q.Policy.Unordered && s.frame == 0 { // nothing waits for it
		s.wait = q.Policy.Deadline
	}
	if expired {
		s.wait, s.reason = 0, Expired
	}
}

// End notes that no more groups will arrive, and that the publisher's last is below end.
func (q *Queue[T]) End(now time.Time, end uint64) {
	if q.known && !q.ended {
		q.addHole(now, q.top, end)
		q.top = max(q.top, end)
	}
	q.ended = true
}
