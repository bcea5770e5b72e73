package recorder

import (
	"cmp"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
)

const (
	// reorderWait is how long a group may take to follow those that have overtaken it, before it is fetched.
	reorderWait = 2 * time.Second
	// maxRefusals is how many groups in a row a publisher may lack, until we conclude that it has none of the older ones either.
	maxRefusals = 4
	// sparseSteps is how often in a row numbers may be skipped, until we doubt that the publisher counts up by one.
	sparseSteps = 3
	// It is known to do so once minAdjacent groups, and one in adjacentShare of all, have had a number next to one that had come.
	// Skipped numbers say nothing after that: an overloaded relay skips and reorders groups all the time.
	minAdjacent, adjacentShare = 3, 4
	// maxHoles bounds the ranges that wait; beyond it the oldest are lost.
	maxHoles = 1024
)

// holes finds the group numbers that a track has skipped, and says which to fetch. One that cannot be fetched may still come
// late, and is lost only after [Patience]. The zero value is ready.
type holes struct {
	lowest, highest uint64
	seen, adjacent  int  // groups
	dense           bool // the publisher counts up by one
	skips           int  // steps in a row that have skipped numbers
	refusals        int  // in a row

	wanted  ranges // due: when to fetch them
	doubted ranges // wanted if the publisher turns out to be dense
	refused ranges // due: when they are lost
}

// hole is a range of missing groups.
type hole struct {
	store.Gap
	due time.Time
}

// ranges are holes that do not overlap.
type ranges []hole

// insert adds a hole to ranges that are in the order of their groups.
func (r *ranges) insert(o hole) {
	i, _ := slices.BinarySearchFunc(*r, o, func(a, b hole) int { return cmp.Compare(a.From, b.From) })
	*r = slices.Insert(*r, i, o)
}

// remove takes a group out of its hole, and reports whether it was the first or last of one.
func (r *ranges) remove(group uint64) (edge bool) {
	i := slices.IndexFunc(*r, func(o hole) bool { return o.From <= group && group <= o.To })
	if i < 0 {
		return false
	}
	var rest []hole
	o := (*r)[i]
	if o.From < group {
		rest = append(rest, hole{store.Gap{From: o.From, To: group - 1}, o.due})
	}
	if group < o.To {
		rest = append(rest, hole{store.Gap{From: group + 1, To: o.To}, o.due})
	}
	*r = slices.Replace(*r, i, i+1, rest...)
	return len(rest) < 2
}

// saw notes a group that has arrived.
func (h *holes) saw(now time.Time, group uint64) {
	var adjacent bool
	switch h.seen++; {
	case h.seen == 1:
		h.lowest, h.highest = group, group
	case group < h.lowest:
		adjacent = h.step(now, group, h.lowest)
		h.lowest = group
	case group > h.highest:
		adjacent = h.step(now, h.highest, group)
		h.highest = group
	default:
		adjacent = h.wanted.remove(group) || h.doubted.remove(group) || h.refused.remove(group)
	}
	if adjacent {
		h.adjacent++
	}
	if h.dense = h.dense || h.adjacent >= minAdjacent && h.adjacent*adjacentShare >= h.seen; h.dense {
		for _, o := range h.doubted {
			h.wanted.insert(o)
		}
		h.doubted = nil
	}
	h.doubted = h.doubted[max(len(h.doubted)-maxHoles, 0):]
	h.giveUp(now, len(h.wanted)-maxHoles)
}

// step notes the numbers between two groups as missing, and reports whether there are none.
func (h *holes) step(now time.Time, below, above uint64) (adjacent bool) {
	if above == below+1 {
		h.skips = 0
		return true
	}
	list := &h.wanted
	if h.skips++; h.skips > sparseSteps {
		list = &h.doubted
	}
	list.insert(hole{store.Gap{From: below + 1, To: above - 1}, now.Add(reorderWait)})
	return false
}

// expectFrom notes the group with which the publisher has said that it begins, once any has arrived.
func (h *holes) expectFrom(now time.Time, group uint64) {
	if h.seen > 0 && group < h.lowest {
		h.doubted.insert(hole{store.Gap{From: group, To: h.lowest - 1}, now.Add(reorderWait)})
		h.lowest = group
	}
}

// take returns the newest missing group that is due, which the publisher is most likely to have. With all set, each is due.
func (h *holes) take(now time.Time, all bool) (group uint64, ok bool) {
	for _, o := range slices.Backward(h.wanted) {
		if all || !o.due.After(now) {
			h.wanted.remove(o.To)
			return o.To, true
		}
	}
	return 0, false
}

// found notes that the publisher has a group that was fetched.
func (h *holes) found() { h.refusals = 0 }

// lacks notes that the publisher has nothing of a group.
func (h *holes) lacks(now time.Time, group uint64) {
	h.refused = append(h.refused, hole{store.Gap{From: group, To: group}, now.Add(Patience)})
	if h.refusals++; h.refusals == maxRefusals {
		older := 0
		for older < len(h.wanted) && h.wanted[older].To < group {
			older++
		}
		h.giveUp(now, older)
		h.refusals = 0
	}
}

// giveUp stops asking for the n oldest holes.
func (h *holes) giveUp(now time.Time, n int) {
	for ; n > 0; n-- {
		h.refused, h.wanted = append(h.refused, hole{h.wanted[0].Gap, now.Add(Patience)}), h.wanted[1:]
	}
}

// lost returns the groups that have not come in time, or with all set those that were refused, and forgets them.
func (h *holes) lost(now time.Time, all bool) (gaps []store.Gap) {
	for len(h.refused) > 0 && (all || len(h.refused) > maxHoles || !h.refused[0].due.After(now)) {
		gaps, h.refused = append(gaps, h.refused[0].Gap), h.refused[1:]
	}
	return gaps
}

// forget removes the holes within gaps that were lost before.
func (h *holes) forget(known []store.Gap) {
	lost := func(o hole) bool {
		return slices.ContainsFunc(known, func(g store.Gap) bool { return g.From <= o.From && o.To <= g.To })
	}
	h.wanted, h.doubted = slices.DeleteFunc(h.wanted, lost), slices.DeleteFunc(h.doubted, lost)
}
