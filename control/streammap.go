package control

import (
	"cmp"
	"context"
	"slices"

	"github.com/moqmesh/moqmesh/control/web"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// maxShownStreams limits the streams that operators can choose from on the map.
const maxShownStreams = 100

// Streams counts the sessions of each stream by the ids of their tokens.
func (d desk) Streams(id string) (all []web.Stream) {
	sessions := d.tracker.SessionsByStream()
	t := d.docs.Snapshot()
	if t == nil {
		return nil
	}
	for _, r := range t.Routes() {
		if nodes := sessions[r.Stream]; nodes != nil {
			all = append(all, web.Stream{ID: r.Stream, Scope: r.Scope, Namespace: r.Namespace, Sessions: nodes, Protected: r.Protected})
		}
	}
	total := func(v web.Stream) (sum int) {
		for _, n := range v.Sessions {
			sum += n
		}
		return sum
	}
	slices.SortFunc(all, func(a, b web.Stream) int { return cmp.Or(cmp.Compare(total(b), total(a)), cmp.Compare(a.ID, b.ID)) })
	if i := slices.IndexFunc(all, func(v web.Stream) bool { return v.ID == id }); i >= maxShownStreams {
		all[maxShownStreams-1] = all[i]
	}
	return all[:min(len(all), maxShownStreams)]
}

// Tree returns the planned tree of a stream.
func (d desk) Tree(stream string) (apitypes.StreamTree, error) { return d.relays.treeOf(stream) }

// Accounts returns the names of accounts by scope.
func (d desk) Accounts(context.Context) map[string]string {
	if t := d.docs.Snapshot(); t != nil {
		return t.Names
	}
	return nil
}
