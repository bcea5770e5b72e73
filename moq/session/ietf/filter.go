package ietf

import (
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/fetchrange"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// place is the largest object of a track; absent if it has none. Filters refer to it.
type place = moqt.Optional[moqt.Location]

func (s *Session) placeOf(t *moq.Track) place {
	if s.takesObjects(t) {
		return placeAt(t.LargestObject())
	}
	return placeAt(t.Largest())
}

func placeAt(group uint64, frame int, ok bool) place {
	return place{V: moqt.Location{Group: group, Object: uint64(frame)}, OK: ok}
}

// everything reports whether a filter requests everything from now on. On 14 that is a start at the
// first object; later drafts omit the filter.
func everything(f moqt.Filter, v moqt.Version) bool {
	return f.Kind == moqt.FilterNone || v == moqt.Draft14 && f == moqt.Filter{Kind: moqt.FilterAbsolute}
}

// relative reports whether a filter refers to the largest object.
func relative(f moqt.Filter) bool {
	return f.Kind == moqt.FilterNextObject || f.Kind == moqt.FilterRelative
}

// newest is the start of a subscription that requests everything, or of a track without objects:
// the newest group from its beginning, or the first one to come.
var newest = moq.Start{NoEarlier: true}

// startOf returns the start of a subscription with a filter.
func startOf(f moqt.Filter, at place, v moqt.Version) moq.Start {
	switch {
	case everything(f, v):
		return newest
	case f.Kind == moqt.FilterAbsolute:
		return moq.Start{Kind: moq.StartAt, Group: f.Start.Group, Frame: f.Start.Object}
	case !at.OK:
		return newest
	case f.Kind == moqt.FilterRelative:
		return moq.Start{Kind: moq.StartAt, Group: back(at.V.Group, f.Back)}
	}
	return moq.Start{Kind: moq.StartAt, Group: at.V.Group, Frame: at.V.Object + 1}
}

// back returns the group of a relative filter; 0 is the one after the largest.
func back(largest, n uint64) uint64 { return largest + 1 - min(n, largest+1) }

// endOf returns its end.
func endOf(f moqt.Filter) (group, frame moq.Limit) {
	if f.Kind != moqt.FilterAbsolute {
		return group, frame
	}
	return moq.Limit{Set: f.EndGroup.OK, V: f.EndGroup.V}, moq.Limit{Set: f.EndObject.OK, V: f.EndObject.V}
}

// span is a range of past objects, both ends included.
type span struct {
	from moqt.Location
	to   moqt.End
}

// spanOf returns the range of a filter that is not relative.
func spanOf(f moqt.Filter) span {
	s := span{from: f.Start, to: moqt.End{Group: fetchrange.Last}}
	if f.EndGroup.OK {
		s.to = moqt.End{Group: f.EndGroup.V, Object: f.EndObject}
	}
	return s
}

func (s span) locations() (from, to fetchrange.Location) {
	return fetchrange.Location{Group: s.from.Group, ID: s.from.Object}, locationOf(s.to)
}

// locationOf returns the last object that a range with this end can have.
func locationOf(e moqt.End) fetchrange.Location {
	if !e.Object.OK {
		return fetchrange.Location{Group: e.Group, ID: fetchrange.Last}
	}
	return fetchrange.Location{Group: e.Group, ID: e.Object.V}
}

// endAt is the reverse.
func endAt(l fetchrange.Location) moqt.End {
	if l.ID == fetchrange.Last {
		return moqt.End{Group: l.Group}
	}
	return moqt.End{Group: l.Group, Object: moqt.Some(l.ID)}
}

// before returns the past range that a filter selects, up to the start of a subscription; false if
// there is none.
func before(f moqt.Filter, at place) (span, bool) {
	s := span{to: moqt.End{Group: at.V.Group, Object: moqt.Some(at.V.Object)}}
	switch f.Kind {
	case moqt.FilterNextObject:
		return s, false
	case moqt.FilterRelative:
		s.from.Group = back(at.V.Group, f.Back)
	case moqt.FilterAbsolute:
		s.from = f.Start
		if asked := spanOf(f).to; locationOf(asked).Before(locationOf(s.to)) {
			s.to = asked
		}
	}
	return s, at.OK && !s.empty()
}

// empty reports whether the end is before the start.
func (s span) empty() bool {
	return s.to.Group < s.from.Group || s.to.Group == s.from.Group && s.to.Object.OK && s.to.Object.V < s.from.Object
}
