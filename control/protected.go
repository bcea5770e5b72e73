package control

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/control/web"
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

// Protectable returns the streams that the operators' page offers a switch for: the one with an id, those with sessions,
// and protected ones.
func (d desk) Protectable(id string) []web.Stream {
	all := d.Streams(id)
	t := d.s.storeCache.get()
	if t == nil {
		return nil
	}
	for _, r := range t.streams {
		wanted := r.Stream == id || r.Protected && len(all) < 2*maxShownStreams
		if wanted && !slices.ContainsFunc(all, func(v web.Stream) bool { return v.ID == r.Stream }) {
			all = append(all, web.Stream{ID: r.Stream, Scope: r.Scope, Namespace: r.Namespace, Protected: r.Protected})
		}
	}
	slices.SortFunc(all, func(a, b web.Stream) int { // rows stay where they are while the page updates itself
		return cmp.Or(cmp.Compare(a.Scope, b.Scope), cmp.Compare(a.Namespace, b.Namespace))
	})
	return all
}

func (d desk) Protect(ctx context.Context, stream string, on bool) error {
	in := &streamChange{ID: stream}
	in.Body.Protected = &on
	return d.does(ctx, "change-stream", fmt.Sprintf("streams/%s?protected=%v", stream, on), func(ctx context.Context) (err error) {
		_, err = d.s.changeStream(ctx, in)
		return err
	})
}
