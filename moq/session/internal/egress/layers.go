package egress

import (
	"cmp"
	"math/bits"
	"slices"
	"sort"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

const (
	// spareStreams is how many streams the subscriptions of a session can have open beyond Limits.OpenGroups each, for
	// groups of several subgroups. Peers of ours allow twice that, see peering.NewStreams.
	spareStreams = moq.MaxOpenSubgroups
	// maxWaiting is how many subgroups of a subscription are sorted by priority while they wait.
	maxWaiting = 4096
	// yieldAfter is how long a subgroup must have been held up until it is reset for one of higher priority.
	yieldAfter = stall / 2
)

// layers has the publisher priorities that a subscription has met in its last two groups. The open streams alone would
// not do: a short one is handed to the transport at once, and needs its rank by then.
type layers struct {
	current, previous [4]uint64 // a bit for each priority, the highest first
	group             uint64    // of current
	top               uint8     // the highest
	count             int       // how many there are; 0 before the first subgroup
	split             bool      // groups have several subgroups
}

// add records a subgroup, and reports whether top has changed.
func (l *layers) add(group uint64, h moq.Subgroup) bool {
	if group > l.group {
		l.group, l.previous, l.current = group, l.current, [4]uint64{}
	}
	l.current[^h.Priority/64] |= 1 << (^h.Priority % 64)
	l.split = l.split || h.ID != 0
	before := l.top
	l.count = 0
	for i := len(l.current) - 1; i >= 0; i-- {
		if word := l.current[i] | l.previous[i]; word != 0 {
			l.count += bits.OnesCount64(word)
			l.top = ^uint8(64*i + bits.TrailingZeros64(word))
		}
	}
	return l.top != before
}

// above returns how many of the priorities are higher than p.
func (l *layers) above(p uint8) (n int) {
	for i := range ^p / 64 {
		n += bits.OnesCount64(l.current[i] | l.previous[i])
	}
	return n + bits.OnesCount64((l.current[^p/64]|l.previous[^p/64])&(1<<(^p%64)-1))
}

// rank orders subscriptions by the subscriber's priority, then by the publisher's.
func (v *Delivery) rank() int { return int(v.priority)<<8 | int(v.layers.top) }

// urgencyOf returns the transport's priority for a stream that is some groups behind the first. The layers divide the
// steps that the subscription has, and the highest shares its own with no other.
func (v *Delivery) urgencyOf(g *groupSender, behind int) int8 {
	steps, layer, n := int(lowestUrgency-v.urgency)+1, 0, 1
	if g.subgroup {
		layer, n = v.layers.above(g.priority), v.layers.count
	}
	first := func(layer int) int { return (layer*steps + n - 1) / n }
	step := min(first(layer)+behind, max(first(layer), first(layer+1)-1), steps-1)
	return v.urgency + int8(step)
}

// sortWaiting adds new subgroups to those that wait, so that a higher priority does not wait behind a lower one. If too
// many wait, those of a lower layer are skipped, and others stay in the track.
func (v *Delivery) sortWaiting() {
	for v.layers.split && len(v.waiting) > 0 {
		last := &v.waiting[len(v.waiting)-1]
		switch full := len(v.waiting) >= maxWaiting; {
		case last.Err() != nil || full && priorityOf(last) < v.layers.top:
			v.skipWaiting(last)
			v.waiting = v.waiting[:len(v.waiting)-1]
			continue
		case full:
			return
		}
		r, ok := v.sub.Next()
		if !ok {
			return
		}
		i := sort.Search(len(v.waiting), func(i int) bool {
			other := &v.waiting[i]
			return cmp.Or(cmp.Compare(priorityOf(other), priorityOf(&r)), cmp.Compare(other.Sequence(), r.Sequence())) < 0
		})
		v.waiting = slices.Insert(v.waiting, i, r)
	}
}

// congested reports whether a subgroup of a lower layer has to wait until others of its kind have been sent. Queued in
// the transport, they would use up the streams and the flow control credit that the highest layer needs.
func (v *Delivery) congested(priority uint8) bool {
	if !v.layers.split || priority >= v.layers.top {
		return false
	}
	held := 0
	for _, g := range v.open {
		if g.priority >= priority && g.priority < v.layers.top && g.busy.Load() {
			held++
		}
	}
	return held >= v.sender.openGroups
}

// priorityOf returns the publisher's priority of a subgroup; 0 for a whole group.
func priorityOf(r *moq.GroupReader) uint8 {
	h, _ := r.Subgroup()
	return h.Priority
}

// yieldTo resets a subgroup that is held up and has a lower priority than one that cannot be started.
func (v *Delivery) yieldTo(priority uint8) {
	i := slices.IndexFunc(v.open, func(g *groupSender) bool {
		return g.subgroup && g.priority < priority && g.busy.Load() && g.still() >= yieldAfter
	})
	if i >= 0 {
		v.giveUp(v.open[i], core.StreamTooFarBehind)
		v.open = slices.Delete(v.open, i, i+1)
	}
}

// hasSpareStream reports whether one of the spareStreams is free.
func (d *Sender) hasSpareStream() bool {
	taken := 0
	for v := range d.flows.all {
		taken += max(0, len(v.open)-d.openGroups)
	}
	return taken < spareStreams
}
