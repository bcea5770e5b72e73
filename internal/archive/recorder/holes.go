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
	sparseSteps = 3
	// maxHoles bounds the ranges that wait; beyond it the oldest is given up.
	maxHoles = 1024
)

// holes finds the group numbers that a track has skipped, and says which to fetch. The zero value is ready.
type holes struct {
	begun    bool
	highest  uint64
	skips    int    // steps in a row that have skipped numbers
	refusals int    // in a row
	open     []hole // sorted
}

type hole struct {
	store.Gap
	due time.Time
}

// saw notes a group that has arrived. It returns the groups that are given up.
func (h *holes) saw(now time.Time, group uint64) (lost []store.Gap) {
	switch {
	case !h.begun:
		h.begun, h.highest = true, group
	case group <= h.highest:
		h.remove(group)
	case group == h.highest+1:
		h.highest, h.skips = group, 0
	default:
		if h.skips++; h.skips <= sparseSteps {
			h.open = append(h.open, hole{store.Gap{From: h.highest + 1, To: group - 1}, now.Add(reorderWait)})
		}
		h.highest = group
	}
	return h.drop(len(h.open) - maxHoles)
}

func (h *holes) remove(group uint64) {
	i := slices.IndexFunc(h.open, func(o hole) bool { return o.From <= group && group <= o.To })
	if i < 0 {
		return
	}
	var rest []hole
	if o := h.open[i]; o.From < group {
		rest = append(rest, hole{store.Gap{From: o.From, To: group - 1}, o.due})
	}
	if o := h.open[i]; group < o.To {
		rest = append(rest, hole{store.Gap{From: group + 1, To: o.To}, o.due})
	}
	h.open = slices.Replace(h.open, i, i+1, rest...)
}

// take returns the newest missing group that is due, which the publisher is most likely to have. With all set, each is due.
func (h *holes) take(now time.Time, all bool) (group uint64, ok bool) {
	for _, o := range slices.Backward(h.open) {
		if all || !o.due.After(now) {
			h.remove(o.To)
			return o.To, true
		}
	}
	return 0, false
}

// answered notes whether a group that take has returned could be fetched. It returns further groups that are given up.
func (h *holes) answered(group uint64, found bool) (lost []store.Gap) {
	if h.refusals++; found {
		h.refusals = 0
	}
	if h.refusals < maxRefusals {
		return nil
	}
	h.refusals = 0
	older := 0
	for older < len(h.open) && h.open[older].To < group {
		older++
	}
	return h.drop(older)
}

// drop gives up the n oldest holes.
func (h *holes) drop(n int) (lost []store.Gap) {
	for ; n > 0; n-- {
		lost, h.open = append(lost, h.open[0].Gap), h.open[1:]
	}
	return lost
}

// forget removes the holes within gaps that were given up before.
func (h *holes) forget(known []store.Gap) {
	h.open = slices.DeleteFunc(h.open, func(o hole) bool {
		return slices.ContainsFunc(known, func(g store.Gap) bool { return g.From <= o.From && o.To <= g.To })
	})
}
