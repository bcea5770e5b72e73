package moq

import (
	"slices"

	"github.com/moqmesh/moqmesh/internal/route"
)

// OnApart sets a function that is told a shared namespace to which the peer has a route, if the publishers there are
// not combined with those that are served. untold: only because they are unknown, which passes if the peer tells of
// publications. f is called again at each change of the routes, and must not call back.
func (n *Neighbour) OnApart(f func(path string, untold bool)) {
	n.o.mu.Lock()
	defer n.o.mu.Unlock()
	n.onApart = f
}

// CountUncombined counts a route whose publishers are not combined with those that are served, see [Neighbour.OnApart].
func (o *Origin) CountUncombined() { o.uncombined.Add(1) }

// Uncombined returns how often CountUncombined has been called.
func (o *Origin) Uncombined() uint64 { return o.uncombined.Load() }

// reportApartLocked finds the routes of a path for OnApart. combined are the publishers of its broadcast, if that is
// shared.
func (o *Origin) reportApartLocked(path string, n *name, combined []publisher) {
	if len(n.supplies) < 2 || n.b == nil || !slices.ContainsFunc(n.supplies, func(s supply) bool { return s.shared }) {
		return
	}
	for _, c := range o.table.Explain(path) {
		s, here := n.supply(c.Peer)
		if !here || s.from.onApart == nil || c.State != route.Standby || !s.shared && !route.IsShared(n.from) {
			continue
		}
		apart, untold := s.shared != route.IsShared(n.from), false
		if !apart && leftOut(route.Choice{Hops: c.Hops}.FirstRelay(), s.source, combined) {
			apart, untold = true, true
		}
		if report := s.from.onApart; apart {
			o.moves = append(o.moves, func() { report(path, untold) })
		}
	}
}

// leftOut reports whether a shared route that begins at a relay leads to publishers that are not in a list. The relay
// is 0 if it is this one.
func leftOut(relay uint64, source Source, list []publisher) bool {
	if relay == 0 || foreignLink(source) != 0 { // the publications of a session here are about to come
		return false
	}
	return !slices.ContainsFunc(list, func(p publisher) bool { return p.relay == relay })
}
