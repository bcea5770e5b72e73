package agentdocs

import (
	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/control/store"
)

// maxProtectedBytes keeps a list of peers below the 1 MiB that relays read, even if JSON escapes every byte.
const maxProtectedBytes = 150 << 10

// protectedPaths returns the paths of protected streams, as many as relays take; all = none was left out. No account can
// crowd out others.
func protectedPaths(streams []store.Route) (paths []string, all bool) {
	var wanted []store.Route
	for _, r := range streams {
		if r.Protected {
			wanted = append(wanted, r)
		}
	}
	size := 0
	for _, r := range roundRobin(wanted, func(r store.Route) string { return r.Scope }) {
		path := r.Scope + "/" + r.Namespace
		if size += len(path); size > maxProtectedBytes || len(paths) == peers.MaxProtected {
			return paths, false
		}
		paths = append(paths, path)
	}
	return paths, true
}
