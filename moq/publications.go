package moq

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// A shared namespace is one broadcast with several publishers, see [route.Publication]. This file tells the broadcast
// who they are, and publishers.go feeds its tracks from them.

// publication is a [route.Publication] to which there is a route. Guarded by Origin.mu.
type publication struct {
	route.Publication
	source Source
	peer   route.Peer
}

// SharedID returns the first hop for the route of a session that joins a namespace: that of the publishers who are
// there, or else one made of a random number.
func (o *Origin) SharedID(path string, random uint64) uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	if n := o.names[path]; n != nil && route.IsShared(n.from) {
		if _, here := n.supply(n.serving); here {
			return n.from
		}
	}
	return route.SharedID(random)
}

// AnnouncePublication is Announce for a publication, whose source is that of its namespace. Withdraw takes its path.
func (n *Neighbour) AnnouncePublication(now time.Time, p route.Publication, s Source, r route.Route) {
	if n.admits == nil || n.announces(p.Namespace) {
		n.learn(now, p.Path(), supply{source: s}, r)
	}
}

// settlePublicationLocked is settleLocked for a publication. n can be nil.
func (o *Origin) settlePublicationLocked(path string, p route.Publication, n *name) {
	var serving supply
	if n != nil {
		if best, ok := o.table.Serving(path); ok {
			if s, here := n.supply(best.Peer); here {
				serving = s
			}
		}
		n.published = serving.source != nil
		o.forgetLocked(path, n)
	}
	all := o.publications[p.Namespace]
	switch {
	case all[path].source == serving.source:
		return
	case serving.source == nil:
		if delete(all, path); len(all) == 0 {
			delete(o.publications, p.Namespace)
		}
	default:
		if all == nil {
			all = make(map[string]publication)
			o.publications[p.Namespace] = all
		}
		all[path] = publication{p, serving.source, serving.peer}
	}
	if shared := o.names[p.Namespace]; shared != nil && shared.serving == 0 && len(all) == 0 {
		o.settleLocked(p.Namespace) // it has been kept for its publications, see serveLocked
	}
	o.shareLocked(p.Namespace, len(o.moves))
	if p.OneTrack {
		return
	}
	for below := range o.paths.beginning(strings.TrimPrefix(p.Namespace+"/", "/")) {
		o.shareLocked(below, len(o.moves))
	}
}

// continuesLocked reports whether a route leads to the broadcast of n. Sessions that begin to share a namespace at the
// same time can have different ids.
func (o *Origin) continuesLocked(path string, n *name, c route.Choice) bool {
	joins := len(o.publications[path]) > 0
	return n.from == c.Publisher() || route.IsShared(n.from) && route.IsShared(c.Publisher()) && joins
}

// shareLocked tells the broadcast at a path who its publishers are, if it is shared. That happens before the pending
// move at an index, so that a newcomer who becomes the serving route does not take tracks away from the others.
// It returns them.
func (o *Origin) shareLocked(path string, before int) []publisher {
	n := o.names[path]
	if n == nil || n.b == nil || !n.b.moves || !route.IsShared(n.from) {
		return nil
	}
	best, _ := o.table.Serving(path)
	nearest := publisher{peer: best.Peer, relay: cmp.Or(best.FirstRelay(), o.id), local: best.FirstRelay() == 0}
	if s, here := n.supply(best.Peer); here {
		nearest.source = s.source
	}
	b, list := n.b, o.publishersLocked(path, n, nearest)
	n.several = len(list) > 1
	b.nearest.Store(nearest.relay)
	o.moves = slices.Insert(o.moves, before, func() { b.share(list) })
	return list
}

// extensible is a source that can provide the namespaces below its own. Below is called with Origin.mu held.
type extensible interface {
	Below(suffix string) Source
}

// publicationsLocked returns those of a namespace, and then those of its prefixes, whose publishers may have its tracks
// too.
func (o *Origin) publicationsLocked(path string, n *name) (list []publication) {
	extended := make(map[Source]Source)
	for at := path; ; at = parent(at) {
		all := o.publications[at]
		for _, name := range slices.Sorted(maps.Keys(all)) { // all relays follow the routes of the same name
			p := all[name]
			if at != path {
				above, ok := p.source.(extensible)
				if !ok || p.OneTrack || !o.serves(at, path) {
					continue
				}
				suffix, _ := wire.TrimPathPrefix(path, at)
				extended[p.source] = cmp.Or(extended[p.source], n.extended[p.source], above.Below(suffix))
				p.source = extended[p.source]
			}
			list = append(list, p)
		}
		if isTop(at) {
			n.extended = extended
			return list
		}
	}
}

// publishersLocked groups the publications for a namespace by session if they are here, and otherwise by relay. nearest
// is where the serving route leads. It is used for that relay, since only the serving route is monitored.
func (o *Origin) publishersLocked(path string, n *name, nearest publisher) (list []publisher) {
	index := make(map[publisherID]int)
	for _, p := range o.publicationsLocked(path, n) {
		next := publisher{source: p.source, peer: p.peer, relay: p.Relay, local: p.Relay == o.id}
		i, listed := index[next.id()]
		if !listed {
			if next.id() == nearest.id() && nearest.source != nil {
				next.source = nearest.source
			}
			next.tracks = make(map[string]uint64)
			i, list = len(list), append(list, next)
			index[next.id()] = i
		}
		if p.OneTrack {
			list[i].tracks[p.Track] = max(list[i].tracks[p.Track], p.Serial)
		} else {
			if !list[i].namespace.Set { // the longest namespace comes first
				list[i].wider = len(path) - len(p.Namespace)
			}
			list[i].namespace = Limit{Set: true, V: max(list[i].namespace.V, p.Serial)}
		}
	}
	if _, listed := index[nearest.id()]; !listed && nearest.source != nil {
		// Its publications are about to come, or do not cross a link on the way.
		nearest.namespace.Set = !nearest.local && foreignLink(nearest.source) == 0
		list = append(list, nearest)
	}
	return list
}

// sharedWith reports whether the broadcast of n can serve a reader although its serving route leads back to that
// reader.
func (n *name) sharedWith(r Reader) bool {
	return route.IsShared(n.from) && !r.Upstream && (r.Itself || (r.Publications || r.Foreign) && n.several)
}
