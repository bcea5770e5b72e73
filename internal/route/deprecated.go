package route

import (
	"slices"
	"time"
)

// FallenBehind reports that the media of a name was steady and is now far behind. If its publisher has just taken over from
// a standby, its uplink counts as slow even though it passes its probes. That is not repeated at its next return, since
// the publisher may send in bursts.
//
// Deprecated: use [Table.TooSlow], which leaves such a publisher just as soon.
func (t *Table) FallenBehind(now time.Time, name string) []Change {
	at, e := t.epoch.at(now), t.names[name]
	if e == nil || at >= e.loyalty.from {
		return nil
	}
	r := e.current()
	if r == nil || !r.direct() || slices.ContainsFunc(e.silences, func(d silence) bool { return d.source == r.neighbour() }) {
		return nil
	}
	e.avoid(r.neighbour(), tooSlow, at)
	e.observe(r, mediaStopped, at)
	return t.review(nil, e, at, true)
}
