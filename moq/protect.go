package moq

import (
	"slices"

	"github.com/moqmesh/moqmesh/internal/route"
)

// Protect sets which broadcasts are pulled over two routes while they have viewers here; nil = none.
// match is called with locks held, so it must be quick and must not call back.
func (o *Origin) Protect(match func(path string) bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.protects = match
	o.replan = o.replan || o.plan != nil
	var carried []string
	for path, n := range o.names {
		if n.b != nil && n.b.carried.on() {
			carried = append(carried, path)
		}
	}
	slices.Sort(carried)
	for _, path := range carried {
		o.carries.add(path)
	}
	o.signalLocked()
}

// Protection returns whether a path is pulled over two routes, or why not.
func (o *Origin) Protection(path string) route.Protection {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.protectionLocked(path)
}

// Protections counts the broadcasts with readers that are to be protected, by their state.
func (o *Origin) Protections() map[route.Protection]int {
	o.mu.Lock()
	defer o.mu.Unlock()
	counts := make(map[route.Protection]int)
	for path := range o.protected {
		counts[o.protectionLocked(path)]++
	}
	return counts
}

func (o *Origin) protectionLocked(path string) route.Protection {
	if _, carried := o.protected[path]; carried {
		return o.table.Protection(path)
	}
	if o.protects != nil && o.protects(path) {
		return route.NoViewers
	}
	return route.Unprotected
}

// reportCarryLocked tells the table whether a path has readers, and whether to protect it.
func (o *Origin) reportCarryLocked(path string) []route.Change {
	var carried, viewed, needed bool
	if n := o.names[path]; n != nil && n.b != nil {
		carried, viewed, needed = n.b.carried.on(), n.b.carried.viewers.Load() > 0, n.b.carried.needed()
	}
	protect := o.protects != nil && o.protects(path)
	if delete(o.protected, path); protect && carried {
		o.protected[path] = struct{}{}
	}
	changes := append(o.table.Protect(o.now, path, protect, protect && viewed), o.table.Carry(o.now, path, carried)...)
	changes = append(changes, o.table.View(o.now, path, viewed)...)
	changes = append(changes, o.table.Ask(o.now, path, needed && !carried)...)
	o.monitorLocked(path, o.names[path])
	return changes
}

// secondLocked connects the path's broadcast to the second route. again: do it even if that has not
// changed.
func (o *Origin) secondLocked(path string, n *name, again bool) {
	var second supply
	if c, ok := o.table.Second(path); ok && n.b != nil && n.b.moves {
		second, _ = n.supply(c.Peer)
	}
	if b := n.b; b != nil && (second.source != n.second.source || again && second.source != nil) {
		o.moves = append(o.moves, func() { b.protect(second.source) })
	}
	n.second = second
}

// protect sets the second source, which can be nil, and gives all tracks in use a second feed from it. Whichever
// feed delivers a frame first adds it to the group. protect can be called again to replace feeds that have failed.
func (b *Broadcast) protect(second Source) {
	b.mu.Lock()
	b.second = second
	var opened []*TrackWriter
	for _, t := range b.tracks {
		t.mu.Lock()
		if w := t.feeds.protect(second); w != nil {
			opened = append(opened, w)
		}
		t.mu.Unlock()
	}
	b.mu.Unlock()
	openAll(opened)
}
