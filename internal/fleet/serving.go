package fleet

import (
	"slices"
	"time"
)

// Serves reports whether a relay is known to take new viewers and to have a source of broadcasts, and whether the origin
// that publishers are sent to is known to work. A full origin still takes publishers.
func (s *State) Serves(now time.Time) (viewers, publishers bool) {
	takesViewers := func(n *node) bool { return n.status == Up || s.presumed(now, n) == Up && !n.cordoned }
	viewers = slices.ContainsFunc(s.regions, func(r *region) bool {
		return !r.stranded() && slices.ContainsFunc(r.serving(), takesViewers)
	})
	works := func(is NodeStatus) bool { return is == Up || is == Saturated || is == Cordoned }
	source := s.source()
	return viewers, works(source.condition) || works(s.presumed(now, source))
}

// presumed returns the status that a node had before a restart, while its first heartbeat is not overdue; otherwise "".
// Viewers and publishers are sent to it meanwhile.
func (s *State) presumed(now time.Time, n *node) NodeStatus {
	if !n.heard.IsZero() || now.Sub(n.begun) >= s.file.DownAfter {
		return ""
	}
	return n.earlier.Status
}
