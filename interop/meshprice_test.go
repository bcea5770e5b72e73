package interop

import (
	"fmt"
	"testing"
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
		{"two costs, theirs at the viewer", "ours", "ours", rust, nil},
		{"two costs, theirs in the middle", "ours", rust, "ours", nil},
		{"one cost, theirs at the viewer", "ours", "ours", rustOlder, onlyWIP},
		{"one cost, theirs in the middle", "ours", rustOlder, "ours", onlyWIP},
		{"one cost, theirs at the publisher", rustOlder, "ours", "ours", onlyWIP},
	} {
		for _, side := range []string{"dials", "is dialled"} {
			t.Run(c.name+"/viewer "+side, func(t *testing.T) {
				t.Parallel()
				priceCell(t, startMesh(t, square(side, plan{kind: c.publisher, versions: c.versions},
					plan{kind: c.middles, versions: c.versions}, plan{kind: c.viewer, versions: c.versions})))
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
			{"theirs at the viewer", "ours", rust},
			{"theirs in the middle", rust, "ours"},
		} {
			for _, side := range []string{"dials", "is dialled"} {
				t.Run(v+"/"+c.name+"/viewer "+side, func(t *testing.T) {
					t.Parallel()
					m := startMesh(t, square(side, plan{speaks: v},
						plan{kind: c.middles, speaks: v}, plan{kind: c.viewer, speaks: v}))
					priceCell(t, m)
					m.expectLinks(t, m["a"], v, 2)
				})
			}
		}
	}
}

// expectLinks demands that a relay of ours is dialled by so many, each in this version.
func (m mesh) expectLinks(t *testing.T, r *member, version string, n int) {
	t.Helper()
	var list struct {
		Sessions []struct{ Proto string }
	}
	if err := r.askInternal("/sessions?kind=peer", &list); err != nil {
		t.Fatal(err)
	}
	for _, s := range list.Sessions {
		if s.Proto != version {
			t.Errorf("a link to %s speaks %s, want %s", r.name, s.Proto, version)
		}
	}
	if len(list.Sessions) != n {
		t.Errorf("%d links to %s, want %d", len(list.Sessions), r.name, n)
	}
}

// square joins a, the publisher's, to d over b, which is dear, and over c.
func square(side string, a, middle, d plan) map[string]plan {
	b, c := middle, middle
	b.dials, c.dials = []string{"a"}, []string{"a"}
	if side == "dials" {
		d.dials = []string{"b?cost=30", "c?cost=4"}
	} else {
		b.dials, c.dials = []string{"a", "d?cost=30"}, []string{"a", "d?cost=4"}
	}
	return map[string]plan{"a": a, "b": b, "c": c, "d": d}
}

func priceCell(t *testing.T, m mesh) {
	name := unique("price")
	publish(t, m["a"].relay, name)
	m.awaitEverywhere(t, name)
	m.awaitWay(t, m["d"], name, "a", "c", "d")
	m.awaitWay(t, m["b"], name, "a", "b")
}

// TestMeshAsymmetricPrices prices a link of ours high in one direction only. What comes the
// dear way goes around, what goes the other way does not.
func TestMeshAsymmetricPrices(t *testing.T) {
	t.Parallel()
	m := startMesh(t, map[string]plan{
		"a": {}, "b": {dials: []string{"a"}}, "c": {dials: []string{"a?cost=30&egress=1", "b"}},
	})
	fromA, fromC := unique("from-a"), unique("from-c")
	publish(t, m["a"].relay, fromA)
	publish(t, m["c"].relay, fromC)
	m.awaitWay(t, m["c"], fromA, "a", "b", "c")
	m.awaitWay(t, m["a"], fromC, "c", "a")
}

// TestMeshWarm has a relay of each make carry a broadcast, and reads what the next one makes
// of its price: nothing beyond the last link while it is carried, all of the way again after.
func TestMeshWarm(t *testing.T) {
	t.Parallel()
	for _, carrier := range []string{"ours", rustOlder} {
		for _, reader := range []string{"ours", rustOlder} {
			t.Run(carrier+" tells "+reader, func(t *testing.T) {
				t.Parallel()
				m := startMesh(t, map[string]plan{
					"a": {versions: onlyWIP},
					"b": {kind: carrier, versions: onlyWIP, dials: []string{"a?cost=20"}},
					"c": {kind: reader, versions: onlyWIP, dials: []string{"b?cost=3"}},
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
		{rust, "moq-transport-17"},
		{rust, "moq-transport-22"},
		{rustOlder, "moq-transport-17"},
		{rustOlder, "moq-transport-18"},
	} {
		t.Run(c.draft+"/"+c.reader, func(t *testing.T) {
			t.Parallel()
			var versions []string
			if c.reader == rustOlder {
				versions = append([]string{c.draft}, onlyWIP...) // in which it tells a viewer the price
			}
			warmCell(t, startMesh(t, map[string]plan{
				"a": {versions: versions},
				"b": {versions: versions, speaks: c.draft, dials: []string{"a?cost=20"}},
				"c": {kind: c.reader, versions: versions, speaks: c.draft, dials: []string{"b?cost=3"}},
			}))
		})
	}
}

func warmCell(t *testing.T, m mesh) {
	name := unique("warm")
	publish(t, m["a"].relay, name)
	m.awaitEverywhere(t, name)
	const lastLeg = 1 // default price of a viewer's link, in what it is told
	cold := m.awaitCost(t, m["c"], name, func(cost uint64) bool { return cost > 20+3 })
	v := watch(t, m["b"].relay, name)
	v.await(t, streamRate)
	m.awaitCost(t, m["c"], name, func(cost uint64) bool { return cost == 3+lastLeg })
	v.stop()
	m.awaitCost(t, m["c"], name, func(cost uint64) bool { return cost == cold })
}

// awaitCost waits until a relay offers a broadcast at a price, and returns it.
func (m mesh) awaitCost(t *testing.T, r *member, broadcast string, right func(uint64) bool) (cost uint64) {
	t.Helper()
	eventually(t, "price of "+broadcast+" at "+r.name, func() error {
		w, err := m.way(t, r, broadcast)
		if err == nil && !right(w.cost) {
			err = fmt.Errorf("it is %d", w.cost)
		}
		cost = w.cost
		return err
	})
	return cost
}
