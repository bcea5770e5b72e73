package recorder

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/store"
)

const (
	// reorderWait is how long a group may take to follow those that have overtaken it, before it is fetched.
	reorderWait = 2 * time.Second
	// maxRefusals is how many groups in a row a publisher may lack, until we conclude that it has none of the older ones either.
	maxRefusals = 4
	// sparseSteps is how often in a row numbers may be skipped, until we conclude that the publisher does not count up by one.
	// denseSteps is how many steps of one in a row prove for good that it does: an overloaded relay skips numbers all the time.
	sparseSteps, denseSteps = 3, 3
	// maxHoles bounds the ranges that wait; beyond it the oldest are lost.
	maxHoles = 1024
)

// holes finds the group numbers that a track has skipped, and says which to fetch. One that cannot be fetched may still come
// late, and is lost only after [Patience]. The zero value is ready.
type holes struct {
	begun    bool
	highest  uint64
	dense    bool // the publisher counts up by one
	ones     int  // steps of one in a row
	skips    int  // steps in a row that have skipped numbers
	refusals int  // in a row

	wanted  ranges // due: when to fetch them
	refused ranges // due: when they are lost
}

// hole is a range of missing groups.
type hole struct {
	store.Gap
	due time.Time
}

// ranges are holes in the order in which they were found.
type ranges []hole

func (r *ranges) remove(group uint64) {
	i := slices.IndexFunc(*r, func(o hole) bool { return o.From <= group && group <= o.To })
	if i < 0 {
		return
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
}

// saw notes a group that has arrived.
func (h *holes) saw(now time.Time, group uint64) {
	switch {
	case !h.begun:
		h.begun, h.highest = true, group
	case group <= h.highest:
		h.wanted.remove(group)
		h.refused.remove(group)
	case group == h.highest+1:
		h.highest, h.ones, h.skips = group, h.ones+1, 0
		h.dense = h.dense || h.ones >= denseSteps
	default:
		if h.skips++; h.dense || h.skips <= sparseSteps {
			h.wanted = append(h.wanted, hole{store.Gap{From: h.highest + 1, To: group - 1}, now.Add(reorderWait)})
		}
		h.highest, h.ones = group, 0
	}
	h.giveUp(now, len(h.wanted)-maxHoles)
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
	h.wanted = slices.DeleteFunc(h.wanted, func(o hole) bool {
		return slices.ContainsFunc(known, func(g store.Gap) bool { return g.From <= o.From && o.To <= g.To })
	})
}
