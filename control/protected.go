package control

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/moqmesh/moqmesh/control/web"
)

// Protectable returns the streams that the operators' page offers a switch for: the one with an id, those with sessions,
// and protected ones.
func (d desk) Protectable(id string) []web.Stream {
	all := d.Streams(id)
	t := d.docs.Snapshot()
	if t == nil {
		return nil
	}
	for _, r := range t.Routes() {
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
		_, err = d.streams.changeStream(ctx, in)
		return err
	})
}
