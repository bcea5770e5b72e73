package client

import (
	"cmp"
	"slices"
)

// maxLandmarks bounds a history.
const maxLandmarks = 4096

// history recognises the groups that a reader has had from one publisher, however long ago. It is sorted by group.
// When it is full it keeps evenly spaced ones, whose timestamps enclose those of the others.
type history []landmark

// landmark is the first frame of a group that was handed on.
type landmark struct {
	group uint64
	mark
	omitted int // groups that were handed on between the landmark before and this one
}

// memory is what a history says of a frame.
type memory uint8

const (
	unseen    memory = iota // no group with its number was handed on
	known                   // it was handed on
	plausible               // it may have been; the next landmark will tell
	different               // the track is numbered anew
)

func (h history) find(group uint64) (i int, found bool) {
	return slices.BinarySearchFunc(h, group, func(l landmark, group uint64) int { return cmp.Compare(l.group, group) })
}

// recall compares a frame with the history.
func (h history) recall(f Frame) memory {
	i, found := h.find(f.Group)
	switch first := f.Index == 0; {
	case i == len(h):
		return unseen
	case first && found && h[i].mark == markOf(f):
		return known
	case first && (found || f.Timestamp > h[i].timestamp || i > 0 && f.Timestamp < h[i-1].timestamp):
		return different
	case !found && h[i].omitted > 0:
		return plausible
	}
	return unseen
}

// add records groups, unless they are there.
func (h *history) add(landmarks ...landmark) {
	for _, l := range landmarks {
		i, found := h.find(l.group)
		if found {
			continue
		}
		if i < len(*h) && (*h)[i].omitted > 0 { // some of those may be below it
			l.omitted = max(l.omitted, 1)
		}
		*h = slices.Insert(*h, i, l)
		if len(*h) > maxLandmarks {
			h.thin()
		}
	}
}

// thin drops about half of the landmarks or more, but neither the first nor the last.
func (h *history) thin() {
	groups := len(*h)
	for _, l := range *h {
		groups += l.omitted
	}
	spacing, kept := groups/(maxLandmarks/4), (*h)[:2]
	for _, l := range (*h)[2:] {
		last := &kept[len(kept)-1]
		if omitted := last.omitted + 1 + l.omitted; omitted < spacing {
			l.omitted = omitted
			*last = l
		} else {
			kept = append(kept, l)
		}
	}
	*h = kept
}
