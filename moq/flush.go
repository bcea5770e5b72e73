package moq

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// Flush drops what is cached of the live broadcasts at or below prefix that began before a time and come from another relay, whose
// word that they have ended may not reach us. Their subscriptions end as if another publisher had taken over, and new ones go to
// the source again. match selects paths; it is called with locks held, so it must not block or call back.
func (o *Origin) Flush(now time.Time, prefix string, before time.Time, match func(path string) bool) {
	o.update(now, func(time.Time) []route.Change {
		for _, path := range slices.Collect(o.paths.beginning(prefix)) {
			n := o.names[path]
			_, below := wire.TrimPathPrefix(path, prefix)
			if below && n.relayed() && !n.b.IsReplay() && n.began.Before(before) && match(path) {
				o.flushLocked(path, n)
			}
		}
		return nil
	})
}

// relayed reports whether the name has a broadcast whose publisher is not known to be connected to us.
func (n *name) relayed() bool {
	s, connected := n.supply(n.serving)
	return n.b != nil && n.b.moves && (!connected || s.from.Relays() || s.from.trusted.Load())
}

func (o *Origin) flushLocked(path string, n *name) {
	if f := o.monitor.flows[path]; f != nil && f.pending == nil {
		defer func() { f.pending = nil }() // the route stays, so there is no switch to report
	}
	old, began := n.b, n.began
	o.moves = append(o.moves, func() { old.Close(ErrUnroutable) })
	o.replaceLocked(n, nil)
	o.settleLocked(path)
	n.began = began
}
