package hlsindex

import (
	"strconv"
	"strings"
)

// A publisher declares its unused numbers only to those who subscribe at the time. So the index says which groups a segment has,
// for servers that join later and for replays.

// GroupList has the numbers of a segment's groups in decimal, with spaces between them. Each is the difference to the one before,
// and the first to the group of the segment's record. An empty one stands for consecutive numbers.
type GroupList string

const (
	// maxGroup is the highest number that a group can have.
	maxGroup = 1<<62 - 1
	// maxGroupList bounds the bytes of a list. A segment ends before it needs more.
	maxGroupList = 4 << 10
	// maxStep is how much a group can add to that.
	maxStep = len(" 4611686018427387903")
)

// numbers decodes the list for a segment that begins with a group. It returns nil for an empty or invalid one.
func (l GroupList) numbers(group uint64) (numbers []uint64) {
	for field := range strings.FieldsSeq(string(l)) {
		step, err := strconv.ParseUint(field, 10, 62)
		if group += step; err != nil || group > maxGroup || (step == 0) != (numbers == nil) {
			return nil
		}
		numbers = append(numbers, group)
	}
	return numbers
}

// leadsTo reports whether the next record begins in a later group of the same track.
func (r *Record) leadsTo(next *Record) bool {
	return next != nil && !next.Gap() && next.Track == r.Track && next.Group > r.Group
}

// Groups returns the numbers of the segment's groups, followed by that of the next segment's first. It returns nil if next is nil,
// or has no list.
func (r *Record) Groups(next *Record) []uint64 {
	if next == nil {
		return nil
	}
	groups := next.Previous.Groups.numbers(r.Group)
	if groups != nil && r.leadsTo(next) && next.Group > groups[len(groups)-1] {
		groups = append(groups, next.Group)
	}
	return groups
}

// SecondGroup returns the number of the group that follows the segment's first.
func (r *Record) SecondGroup(next *Record) uint64 {
	if groups := r.Groups(next); len(groups) > 1 {
		return groups[1]
	}
	if r.leadsTo(next) && next.Group-r.Group > uint64(next.Previous.Frames) { // 0.5.0 began a segment after each unused number
		return next.Group
	}
	return r.Group + 1
}
