//go:build interop

package interop

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestMeshMixed joins relays of three makes in several shapes, publishes at each and watches
// at all others.
func TestMeshMixed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		plans map[string]testrelay.Plan
	}{
		{"chain", map[string]testrelay.Plan{
			"a": {}, "b": {Kind: testrelay.Rust, Dials: []string{"a"}},
			"c": {Dials: []string{"b"}}, "d": {Kind: testrelay.RustOlder, Dials: []string{"c"}},
		}},
		{"chain of theirs between ours", map[string]testrelay.Plan{
			"a": {Dials: []string{"b"}}, "b": {Kind: testrelay.Rust, Dials: []string{"c"}},
			"c": {Kind: testrelay.RustOlder}, "d": {Dials: []string{"c"}},
		}},
		{"ring", map[string]testrelay.Plan{
			"a": {Dials: []string{"b"}}, "b": {Kind: testrelay.Rust, Dials: []string{"c"}},
			"c": {Dials: []string{"d"}}, "d": {Kind: testrelay.RustOlder, Dials: []string{"a"}},
		}},
		{"diamond", map[string]testrelay.Plan{
			"a": {}, "b": {Kind: testrelay.Rust, Dials: []string{"a"}},
			"c": {Kind: testrelay.RustOlder, Dials: []string{"a"}}, "d": {Dials: []string{"b", "c"}},
		}},
		{"full", map[string]testrelay.Plan{
			"a": {}, "b": {Kind: testrelay.Rust, Dials: []string{"a"}},
			"c": {Dials: []string{"a", "b"}}, "d": {Kind: testrelay.RustOlder, Dials: []string{"a", "b", "c"}},
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			mixedCell(t, testrelay.StartMesh(t, c.plans))
		})
	}
}

func mixedCell(t *testing.T, m testrelay.Mesh) {
	names := map[string]string{} // of broadcasts, by the relay they are published at
	for _, from := range m.Sorted() {
		names[from.Name] = testproc.Unique("from-" + from.Name)
		testrelay.Publish(t, from.Relay, names[from.Name]) // not before: viewers get all there has been
		m.AwaitEverywhere(t, names[from.Name])
		awaitAgreement(t, m, from, names[from.Name])
		m.WatchEverywhere(t, names[from.Name])
	}
	for _, from := range m.Sorted() {
		awaitAgreement(t, m, from, names[from.Name]) // also while it is watched
	}
}

// awaitAgreement waits until the ways of a broadcast form a tree: each relay's is that of the
// relay before it and itself.
func awaitAgreement(t *testing.T, m testrelay.Mesh, from *testrelay.Node, broadcast string) {
	t.Helper()
	testproc.Eventually(t, "agreement about "+broadcast, func() error {
		ways, err := m.Ways(t, m.Sorted(), broadcast)
		if err != nil {
			return err
		}
		return treeFlaw(ways, from.Name)
	})
}

func treeFlaw(ways map[string]testrelay.Route, from string) (flaws error) {
	for name, w := range ways {
		last := len(w.Relays) - 1
		var before []string // way of the relay it pulls from
		if last > 0 {
			before = ways[w.Relays[last-1]].Relays
		}
		switch {
		case w.Relays[0] != from || w.Relays[last] != name:
			flaws = errors.Join(flaws, fmt.Errorf("%s says %v, which does not lead from %s to it", name, w, from))
		case !slices.Equal(w.Relays[:last], before):
			flaws = errors.Join(flaws, fmt.Errorf("%s says %v, and the one before it %v", name, w, before))
		}
	}
	return flaws
}

// TestMeshTie gives the relays d, e and f the same two ways of one price, and demands that they choose alike, for
// broadcasts of several publishers. Relays of three makes do so, whether or not the links of ours carry metrics.
func TestMeshTie(t *testing.T) {
	t.Parallel()
	both := []string{"b", "c"}
	ours, middle := testrelay.Plan{Dials: both}, testrelay.Plan{Dials: []string{"a"}}
	rust, older := testrelay.Plan{Kind: testrelay.Rust, Dials: both}, testrelay.Plan{Kind: testrelay.RustOlder, Dials: both}
	rustMiddle := testrelay.Plan{Kind: testrelay.Rust, Dials: []string{"a"}}
	for name, plans := range map[string]map[string]testrelay.Plan{
		"with metrics":     {"a": {}, "b": middle, "c": middle, "d": ours, "e": rust, "f": older},
		"an old version":   {"a": {}, "b": middle, "c": middle, "d": {Dials: both, Speaks: "moq-lite-05"}, "e": rust, "f": older},
		"behind moq-relay": {"a": {}, "b": rustMiddle, "c": rustMiddle, "d": ours, "e": rust, "f": rust},
	} {
		t.Run(name, func(t *testing.T) { breaksTiesAlike(t, plans) })
	}
}

func breaksTiesAlike(t *testing.T, plans map[string]testrelay.Plan) {
	t.Helper()
	m := testrelay.StartMesh(t, plans)
	chosen := map[string]int{}
	for range 6 {
		name := testproc.Unique("tie")
		testrelay.Publish(t, m["a"].Relay, name)
		m.AwaitEverywhere(t, name)
		testproc.Eventually(t, "the same choice for "+name, func() error {
			ways, err := m.Ways(t, []*testrelay.Node{m["d"], m["e"], m["f"]}, name)
			if err != nil {
				return err
			}
			var via []string
			for relay, w := range ways {
				if len(w.Relays) != 3 {
					return fmt.Errorf("%s gets it by %v", relay, w)
				}
				via = append(via, w.Relays[1])
			}
			if slices.Min(via) != slices.Max(via) {
				return fmt.Errorf("they choose %v", ways)
			}
			chosen[via[0]]++
			return nil
		})
	}
	t.Logf("choices: %v", chosen)
}

// TestMeshBench sends the load generator's traffic over three hops through relays of three
// makes, and demands every group.
func TestMeshBench(t *testing.T) {
	for _, c := range []struct {
		name  string
		plans map[string]testrelay.Plan
	}{
		{"ours", map[string]testrelay.Plan{"a": {}, "b": {Dials: []string{"a"}}, "c": {Dials: []string{"b"}}, "d": {Dials: []string{"c"}}}},
		{"mixed", map[string]testrelay.Plan{
			"a": {}, "b": {Kind: testrelay.Rust, Dials: []string{"a"}},
			"c": {Kind: testrelay.RustOlder, Dials: []string{"b"}}, "d": {Dials: []string{"c"}},
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			m := testrelay.StartMesh(t, c.plans)
			name := testproc.Unique("bench")
			newGenerator(m["a"].Relay).publish(t, name, loadRate)
			m.AwaitEverywhere(t, name)
			newGenerator(m["d"].Relay).watch(t, name, loadViewers).expectAll(t, loadViewers, loadGroups)
		})
	}
}
