package moq

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"sort"
)

// A publisher need not count its groups one by one: some number them by their timestamps. It can declare the numbers that it leaves
// out. The track remembers them, so that no reader waits for such a number, fetches it or takes it for a loss.

// maxUnused is how many declarations a track remembers beside one for each group in its cache: 40 s of audio that has a group for
// each frame. The oldest are forgotten.
const maxUnused = 2048

// GroupRange is consecutive group numbers.
type GroupRange struct {
	First, Last uint64 // both included
}

// unusedSet is the numbers of a track that were declared unused. It never changes, so readers need no lock. A later set can share
// its array, and append to it.
type unusedSet struct {
	ranges    []declaration // ascending, without overlaps
	serial    uint64        // of the latest declaration
	reordered uint64        // of the latest that was below an earlier one
}

type declaration struct {
	GroupRange
	serial uint64
}

// search returns the position of the first range that ends at or above a number.
func (u *unusedSet) search(number uint64) int {
	return sort.Search(len(u.ranges), func(i int) bool { return u.ranges[i].Last >= number })
}

// with returns the set with those numbers of r that it lacks, and with at most maxUnused ranges beside the highest, which
// lie between the cached groups.
func (u unusedSet) with(r GroupRange, cached int) *unusedSet {
	u.serial++
	for i := u.search(r.First); r.First <= r.Last; i++ {
		if i == len(u.ranges) {
			u.ranges = append(u.ranges, declaration{r, u.serial})
			break
		}
		known := u.ranges[i]
		if r.First < known.First {
			lacking := declaration{GroupRange{r.First, min(r.Last, known.First-1)}, u.serial}
			u.ranges, u.reordered = slices.Insert(slices.Clip(u.ranges), i, lacking), u.serial
			i++
		}
		r.First = known.Last + 1
	}
	for len(u.ranges) > maxUnused+cached {
		u.forgetOldest()
	}
	return &u
}

// forgetOldest removes one of the lowest maxUnused ranges. A reader of the past needs those that it has just learned.
func (u *unusedSet) forgetOldest() {
	if u.reordered == 0 || u.serial-u.reordered > maxUnused {
		u.ranges = u.ranges[1:]
		return
	}
	oldest := slices.MinFunc(u.ranges[:maxUnused], func(a, b declaration) int { return cmp.Compare(a.serial, b.serial) })
	if i := u.search(oldest.First); i > 0 {
		u.ranges = slices.Concat(u.ranges[:i], u.ranges[i+1:])
	} else {
		u.ranges = u.ranges[1:]
	}
}

// SkipGroups declares that the track never has a group from first to last. Call it before the group that follows them. It does
// nothing if one of them has arrived.
func (w *TrackWriter) SkipGroups(first, last uint64) {
	w.t.skip(w.feed, first, last)
}

// SkipGroups is [TrackWriter.SkipGroups] for a source that answers a fetch.
func (w *GroupWriter) SkipGroups(first, last uint64) {
	w.g.track.skip(w.feed, first, last)
}

// skip is SkipGroups. f is nil if a fetched group has brought the news.
func (t *Track) skip(f *feed, first, last uint64) {
	if known, ok := t.Unused(first); first > last || last >= 1<<62 || ok && known.First <= first && last <= known.Last {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if i := indexOf(t.groups, first); f != nil && !f.live() || i < len(t.groups) && t.groups[i].Sequence <= last {
		return
	}
	var set unusedSet
	if old := t.unused.Load(); old != nil {
		set = *old
	}
	t.unused.Store(set.with(GroupRange{first, last}, len(t.groups)))
	if t.reached > last { // otherwise the next group wakes the readers
		t.notifyLocked()
	}
}

// forgetUnusedLocked is called when the numbers may begin to stand for other groups.
func (t *Track) forgetUnusedLocked() {
	if old := t.unused.Load(); old != nil {
		t.unused.Store(&unusedSet{serial: old.serial})
	}
}

// HasUnused reports whether the publisher has ever called [TrackWriter.SkipGroups].
func (t *Track) HasUnused() bool { return t.unused.Load() != nil }

// Unused returns the lowest run of numbers that were declared unused, and that ends at or above from. ok is false if none is known.
func (t *Track) Unused(from uint64) (r GroupRange, ok bool) {
	u := t.unused.Load()
	if u == nil {
		return r, false
	}
	i := u.search(from)
	if i == len(u.ranges) {
		return r, false
	}
	r = u.ranges[i].GroupRange
	for below := i - 1; below >= 0 && u.ranges[below].Last+1 == r.First; below-- {
		r.First = u.ranges[below].First
	}
	for above := i + 1; above < len(u.ranges) && u.ranges[above].First == r.Last+1; above++ {
		r.Last = u.ranges[above].Last
	}
	return r, true
}

// UnusedAt is Unused for the run that has a number.
func (t *Track) UnusedAt(number uint64) (r GroupRange, ok bool) {
	r, ok = t.Unused(number)
	return r, ok && r.First <= number
}

// UnusedAround returns up to n declared ranges below a number, and up to n from it on, in ascending order.
func (t *Track) UnusedAround(number uint64, n int) (around []GroupRange) {
	u := t.unused.Load()
	if u == nil {
		return nil
	}
	i := u.search(number)
	for _, d := range u.ranges[max(i-n, 0):min(i+n, len(u.ranges))] {
		around = append(around, d.GroupRange)
	}
	return around
}

// AwaitUnused waits until a number is declared unused, or ctx ends. It is for one below the newest group.
func (t *Track) AwaitUnused(ctx context.Context, number uint64) error {
	return t.wait(ctx, func() bool {
		_, unused := t.UnusedAt(number)
		return unused
	})
}

// UnusedCursor finds the unused numbers that a subscriber has not been told yet. The zero value has told none.
type UnusedCursor struct {
	serial    uint64 // of the latest declaration that it has seen
	low, high uint64 // the numbers that it has covered, without high
}

// Advance yields the unused numbers of a track from low to below high, except those that earlier calls have yielded. The range
// must not shrink between calls, and the caller takes all results.
func (c *UnusedCursor) Advance(t *Track, low, high uint64) iter.Seq[GroupRange] {
	return func(yield func(GroupRange) bool) {
		u, old := t.unused.Load(), *c
		if u == nil || low >= high {
			return
		}
		*c = UnusedCursor{u.serial, low, high}
		clipped := func(d declaration, from, below uint64) bool {
			return from >= below || d.Last < from || d.First >= below || yield(GroupRange{max(d.First, from), min(d.Last, below-1)})
		}
		i := u.search(low)
		if old.high > 0 && low == old.low && u.reordered <= old.serial { // all that is new is at the top
			for i = u.search(old.high); i > 0 && u.ranges[i-1].serial > old.serial; {
				i--
			}
		}
		for _, d := range u.ranges[i:] {
			switch {
			case d.First >= high:
				return
			case d.serial > old.serial:
				if !clipped(d, low, high) {
					return
				}
			case !clipped(d, low, old.low) || !clipped(d, old.high, high):
				return
			}
		}
	}
}
