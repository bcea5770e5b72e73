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
		if !apart {
			apart, untold = leftOut(route.Choice{Hops: c.Hops}.FirstRelay(), s.source, combined)
		}
		if report := s.from.onApart; apart {
			o.moves = append(o.moves, func() { report(path, untold) })
		}
	}
}

// leftOut reports whether a shared route that begins at a relay leads to publishers that are not in a list. The relay
// is 0 if it is this one.
func leftOut(relay uint64, source Source, list []publisher) (apart, untold bool) {
	i := slices.IndexFunc(list, func(p publisher) bool { return p.relay == relay })
	link := foreignLink(source)
	if link == 0 {
		untold = relay != 0 && i < 0
		return untold, untold
	}
	if i < 0 {
		return false, false // its publication is about to come
	}
	used := foreignLink(list[i].source)
	return used != 0 && used != link, false
}
