package agentdocs

import (
	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/control/internal/store"
)

// maxProtectedBytes keeps a list of peers below the 1 MiB that relays read, even if JSON escapes every byte.
const maxProtectedBytes = 150 << 10

// Protected returns the paths of the broadcasts that relays pull over two routes. The list must not be changed.
func (t *Snapshot) Protected() []string {
	paths, _ := t.protected()
	return paths
}

// protectedPaths returns the paths of protected streams, as many as relays take; all = none was left out. No account can
// crowd out others.
func protectedPaths(streams []store.Route) (paths []string, all bool) {
	var wanted []store.Route
	for _, r := range streams {
		if r.Protected {
			wanted = append(wanted, r)
		}
	}
	fit := fairShare(wanted, maxProtectedBytes, maxProtectedBytes, scopeOfRoute, func(r store.Route) int { return len(r.Scope) + 1 + len(r.Namespace) })
	for _, r := range fit[:min(len(fit), peers.MaxProtected)] {
		paths = append(paths, r.Scope+"/"+r.Namespace)
	}
	return paths, len(paths) == len(wanted)
}
