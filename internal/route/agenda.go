package route

import (
	"container/heap"
	"time"
)

// agenda is a heap of names by their next deadline.
type agenda []*entry

func (a agenda) Len() int           { return len(a) }
func (a agenda) Less(i, j int) bool { return a[i].due < a[j].due }
func (a agenda) Swap(i, j int) {
	a[i], a[j] = a[j], a[i]
	a[i].slot, a[j].slot = i+1, j+1
}

// Push and Pop are for container/heap.
func (a *agenda) Push(x any) {
	e := x.(*entry)
	*a = append(*a, e)
	e.slot = len(*a)
}

func (a *agenda) Pop() any {
	last := len(*a) - 1
	e := (*a)[last]
	(*a)[last] = nil
	*a = (*a)[:last]
	e.slot = 0
	return e
}

// schedule sets the next deadline of e; 0 removes it.
func (a *agenda) schedule(e *entry, due instant) {
	was := e.due
	e.due = due
	switch {
	case due == was:
	case due == 0:
		heap.Remove(a, e.slot-1)
	case was == 0:
		heap.Push(a, e)
	default:
		heap.Fix(a, e.slot-1)
	}
}

// next returns the earliest deadline; 0 = none.
func (a agenda) next() instant {
	if len(a) == 0 {
		return 0
	}
	return a[0].due
}

// instant is a time in nanoseconds since shortly before the first one that the table was given; 0 =
// never. It needs a third of the memory of a time.Time.
type instant int64

// epoch converts times to instants.
type epoch struct {
	zero time.Time
	last instant
}

// at converts a time. Times before the last one count as that.
func (e *epoch) at(now time.Time) instant {
	if e.zero.IsZero() {
		e.zero = now.Add(-1)
	}
	e.last = max(e.last, instant(now.Sub(e.zero)))
	return e.last
}

func (e *epoch) time(i instant) time.Time {
	if i == 0 {
		return time.Time{}
	}
	return e.zero.Add(time.Duration(i))
}

func (i instant) add(d time.Duration) instant { return i + instant(d) }

// past reports whether a deadline is set and has passed.
func (i instant) past(now instant) bool { return i != 0 && i <= now }

// sooner returns the earlier of two deadlines. Either can be unset.
func sooner(a, b instant) instant {
	switch {
	case a == 0:
		return b
	case b == 0:
		return a
	}
	return min(a, b)
}
