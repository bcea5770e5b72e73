package fleet

import "slices"

// Serves reports whether a relay is known to take new viewers and to have a source of broadcasts, and whether the origin
// that publishers are sent to is known to work. A full origin still takes publishers.
func (s *State) Serves() (viewers, publishers bool) {
	viewers = slices.ContainsFunc(s.regions, func(r *region) bool {
		return !r.stranded() && slices.ContainsFunc(r.serving(), func(n *node) bool { return n.status == Up })
	})
	source := s.source().condition
	return viewers, source == Up || source == Saturated
}
