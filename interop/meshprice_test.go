//go:build interop

package interop

import (
	"fmt"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// onlyWIP makes every relay of a mesh speak the one version with prices that 0.14.12 has. It
// carries one price for each route.
var onlyWIP = []string{"moq-lite-06-wip"}

// TestMeshPrices leads a broadcast around a dear link, with the price on either end of it and
// relays of either make at each place.
func TestMeshPrices(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name                       string
		publisher, middles, viewer string // kinds
		versions                   []string
	}{
		{"ours", "ours", "ours", "ours", nil},
		{"two costs, theirs at the viewer", "ours", "ours", testrelay.Rust, nil},
		{"two costs, theirs in the middle", "ours", testrelay.Rust, "ours", nil},
		{"one cost, theirs at the viewer", "ours", "ours", testrelay.RustOlder, onlyWIP},
		{"one cost, theirs in the middle", "ours", testrelay.RustOlder, "ours", onlyWIP},
		{"one cost, theirs at the publisher", testrelay.RustOlder, "ours", "ours", onlyWIP},
	} {
		for _, side := range []string{"dials", "is dialled"} {
			t.Run(c.name+"/viewer "+side, func(t *testing.T) {
				t.Parallel()
				priceCell(t, testrelay.StartMesh(t, square(side, testrelay.Plan{Kind: c.publisher, Versions: c.versions},
					testrelay.Plan{Kind: c.middles, Versions: c.versions}, testrelay.Plan{Kind: c.viewer, Versions: c.versions})))
			})
		}
	}
}

// TestMeshDraftPrices is the same with links in drafts of moq-transport: the first with prices,
// and the newest that both speak.
func TestMeshDraftPrices(t *testing.T) {
	t.Parallel()
	for _, v := range []string{"moq-transport-17", "moq-transport-18", "moq-transport-22"} {
		for _, c := range []struct{ name, middles, viewer string }{
			{"theirs at the viewer", "ours", testrelay.Rust},
			{"theirs in the middle", testrelay.Rust, "ours"},
		} {
			for _, side := range []string{"dials", "is dialled"} {
				t.Run(v+"/"+c.name+"/viewer "+side, func(t *testing.T) {
					if side != "dials" && v != "moq-transport-22" {
						testtool.LongOnly(t)
					}
					t.Parallel()
					m := testrelay.StartMesh(t, square(side, testrelay.Plan{Speaks: v},
						testrelay.Plan{Kind: c.middles, Speaks: v}, testrelay.Plan{Kind: c.viewer, Speaks: v}))
					priceCell(t, m)
					expectLinks(t, m, m["a"], v, 2)
				})
			}
		}
	}
}

// expectLinks demands that a relay of ours is dialled by so many, each in this version.
func expectLinks(t *testing.T, m testrelay.Mesh, r *testrelay.Node, version string, n int) {
	t.Helper()
	var list struct {
		Sessions []struct{ Proto string }
	}
	if err := r.AskInternal("/sessions?kind=peer", &list); err != nil {
		t.Fatal(err)
	}
	for _, s := range list.Sessions {
		if s.Proto != version {
			t.Errorf("a link to %s speaks %s, want %s", r.Name, s.Proto, version)
		}
	}
	if len(list.Sessions) != n {
		t.Errorf("%d links to %s, want %d", len(list.Sessions), r.Name, n)
	}
}

// square joins a, the publisher's, to d over b, which is dear, and over c.
func square(side string, a, middle, d testrelay.Plan) map[string]testrelay.Plan {
	b, c := middle, middle
	b.Dials, c.Dials = []string{"a"}, []string{"a"}
	if side == "dials" {
		d.Dials = []string{"b?cost=30", "c?cost=4"}
	} else {
		b.Dials, c.Dials = []string{"a", "d?cost=30"}, []string{"a", "d?cost=4"}
	}
	return map[string]testrelay.Plan{"a": a, "b": b, "c": c, "d": d}
}

func priceCell(t *testing.T, m testrelay.Mesh) {
	name := testproc.Unique("price")
	testrelay.Publish(t, m["a"].Relay, name)
	m.AwaitEverywhere(t, name)
	m.AwaitWay(t, m["d"], name, "a", "c", "d")
	m.AwaitWay(t, m["b"], name, "a", "b")
}

// TestMeshWarm has a relay of each make carry a broadcast, and reads what the next one makes
// of its price: nothing beyond the last link while it is carried, all of the way again after.
func TestMeshWarm(t *testing.T) {
	t.Parallel()
	for _, carrier := range []string{"ours", testrelay.RustOlder} {
		for _, reader := range []string{"ours", testrelay.RustOlder} {
			t.Run(carrier+" tells "+reader, func(t *testing.T) {
				t.Parallel()
				m := testrelay.StartMesh(t, map[string]testrelay.Plan{
					"a": {Versions: onlyWIP},
					"b": {Kind: carrier, Versions: onlyWIP, Dials: []string{"a?cost=20"}},
					"c": {Kind: reader, Versions: onlyWIP, Dials: []string{"b?cost=3"}},
				})
				warmCell(t, m)
			})
		}
	}
}

// TestMeshDraftWarm is the same between relays that speak a draft of moq-transport. Others only
// read the prices there: moq-relay 0.17.10 never lowers its own, and 0.14.12 keeps its
// subscription when the last viewer has left.
func TestMeshDraftWarm(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ reader, draft string }{
		{"ours", "moq-transport-22"},
		{testrelay.Rust, "moq-transport-17"},
		{testrelay.Rust, "moq-transport-22"},
		{testrelay.RustOlder, "moq-transport-17"},
		{testrelay.RustOlder, "moq-transport-18"},
	} {
		t.Run(c.draft+"/"+c.reader, func(t *testing.T) {
			t.Parallel()
			var versions []string
			if c.reader == testrelay.RustOlder {
				versions = append([]string{c.draft}, onlyWIP...) // in which it tells a viewer the price
			}
			warmCell(t, testrelay.StartMesh(t, map[string]testrelay.Plan{
				"a": {Versions: versions},
				"b": {Versions: versions, Speaks: c.draft, Dials: []string{"a?cost=20"}},
				"c": {Kind: c.reader, Versions: versions, Speaks: c.draft, Dials: []string{"b?cost=3"}},
			}))
		})
	}
}

func warmCell(t *testing.T, m testrelay.Mesh) {
	name := testproc.Unique("warm")
	testrelay.Publish(t, m["a"].Relay, name)
	m.AwaitEverywhere(t, name)
	const lastLeg = 1 // default price of a viewer's link, in what it is told
	cold := awaitCost(t, m, m["c"], name, func(cost uint64) bool { return cost > 20+3 })
	v := testrelay.Watch(t, m["b"].Relay, name)
	v.Await(t, testrelay.StreamRate)
	awaitCost(t, m, m["c"], name, func(cost uint64) bool { return cost == 3+lastLeg })
	v.Stop()
	awaitCost(t, m, m["c"], name, func(cost uint64) bool { return cost == cold })
}

// awaitCost waits until a relay offers a broadcast at a price, and returns it.
func awaitCost(t *testing.T, m testrelay.Mesh, r *testrelay.Node, broadcast string, right func(uint64) bool) (cost uint64) {
	t.Helper()
	testproc.Eventually(t, "price of "+broadcast+" at "+r.Name, func() error {
		w, err := m.Way(t, r, broadcast)
		if err == nil && !right(w.Cost) {
			err = fmt.Errorf("it is %d", w.Cost)
		}
		cost = w.Cost
		return err
	})
	return cost
}
