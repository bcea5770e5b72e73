package interop

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
)

const (
	rust      = "rust"
	rustOlder = "rust-0.14.12"
)

// TestMeshMixed joins relays of three makes in several shapes, publishes at each and watches
// at all others.
func TestMeshMixed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		plans map[string]plan
	}{
		{"chain", map[string]plan{
			"a": {}, "b": {kind: rust, dials: []string{"a"}},
			"c": {dials: []string{"b"}}, "d": {kind: rustOlder, dials: []string{"c"}},
		}},
		{"chain of theirs between ours", map[string]plan{
			"a": {dials: []string{"b"}}, "b": {kind: rust, dials: []string{"c"}},
			"c": {kind: rustOlder}, "d": {dials: []string{"c"}},
		}},
		{"ring", map[string]plan{
			"a": {dials: []string{"b"}}, "b": {kind: rust, dials: []string{"c"}},
			"c": {dials: []string{"d"}}, "d": {kind: rustOlder, dials: []string{"a"}},
		}},
		{"diamond", map[string]plan{
			"a": {}, "b": {kind: rust, dials: []string{"a"}},
			"c": {kind: rustOlder, dials: []string{"a"}}, "d": {dials: []string{"b", "c"}},
		}},
		{"full", map[string]plan{
			"a": {}, "b": {kind: rust, dials: []string{"a"}},
			"c": {dials: []string{"a", "b"}}, "d": {kind: rustOlder, dials: []string{"a", "b", "c"}},
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			mixedCell(t, startMesh(t, c.plans))
		})
	}
}

func mixedCell(t *testing.T, m mesh) {
	names := map[string]string{} // of broadcasts, by the relay they are published at
	for _, from := range m.sorted() {
		names[from.name] = unique("from-" + from.name)
		publish(t, from.relay, names[from.name]) // not before: viewers get all there has been
		m.awaitEverywhere(t, names[from.name])
		m.awaitAgreement(t, from, names[from.name])
		m.watchEverywhere(t, names[from.name])
	}
	for _, from := range m.sorted() {
		m.awaitAgreement(t, from, names[from.name]) // also while it is watched
	}
}

// awaitAgreement waits until the ways of a broadcast form a tree: each relay's is that of the
// relay before it and itself.
func (m mesh) awaitAgreement(t *testing.T, from *member, broadcast string) {
	t.Helper()
	eventually(t, "agreement about "+broadcast, func() error {
		ways, err := m.ways(t, m.sorted(), broadcast)
		if err != nil {
			return err
		}
		return treeFlaw(ways, from.name)
	})
}

// ways asks several relays at once.
func (m mesh) ways(t *testing.T, relays []*member, broadcast string) (map[string]way, error) {
	t.Helper()
	ways, failures := make([]way, len(relays)), make([]error, len(relays))
	var asking sync.WaitGroup
	for i, r := range relays {
		asking.Go(func() { ways[i], failures[i] = m.way(t, r, broadcast) })
	}
	asking.Wait()
	byName := map[string]way{}
	for i, r := range relays {
		byName[r.name] = ways[i]
	}
	return byName, errors.Join(failures...)
}

func treeFlaw(ways map[string]way, from string) (flaws error) {
	for name, w := range ways {
		last := len(w.relays) - 1
		var before []string // way of the relay it pulls from
		if last > 0 {
			before = ways[w.relays[last-1]].relays
		}
		switch {
		case w.relays[0] != from || w.relays[last] != name:
			flaws = errors.Join(flaws, fmt.Errorf("%s says %v, which does not lead from %s to it", name, w, from))
		case !slices.Equal(w.relays[:last], before):
			flaws = errors.Join(flaws, fmt.Errorf("%s says %v, and the one before it %v", name, w, before))
		}
	}
	return flaws
}

// watchEverywhere has viewers at all relays at once get a good second whole.
func (m mesh) watchEverywhere(t *testing.T, broadcast string) {
	t.Helper()
	viewers := map[string]viewer{}
	for _, r := range m.sorted() {
		viewers[r.name] = watch(t, r.relay, broadcast)
	}
	for name, v := range viewers {
		t.Logf("%s watched at %s", broadcast, name)
		v.await(t, streamRate+2*streamGroup-v.came.count())
		v.intact(t)
		t.Logf("%s came whole at %s", broadcast, name)
	}
	for _, v := range viewers {
		v.process.signal(syscall.SIGTERM)
	}
	for _, v := range viewers {
		v.stop()
	}
}

// TestMeshTie gives relays of three makes the same two ways of one price, and demands that
// they choose alike, for broadcasts of several publishers.
func TestMeshTie(t *testing.T) {
	t.Parallel()
	both := []string{"b", "c"}
	m := startMesh(t, map[string]plan{
		"a": {}, "b": {dials: []string{"a"}}, "c": {dials: []string{"a"}},
		"d": {dials: both}, "e": {kind: rust, dials: both}, "f": {kind: rustOlder, dials: both},
	})
	chosen := map[string]int{}
	for range 6 {
		name := unique("tie")
		publish(t, m["a"].relay, name)
		m.awaitEverywhere(t, name)
		eventually(t, "the same choice for "+name, func() error {
			ways, err := m.ways(t, []*member{m["d"], m["e"], m["f"]}, name)
			if err != nil {
				return err
			}
			var via []string
			for relay, w := range ways {
				if len(w.relays) != 3 {
					return fmt.Errorf("%s gets it by %v", relay, w)
				}
				via = append(via, w.relays[1])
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
	t.Parallel()
	for _, c := range []struct {
		name  string
		plans map[string]plan
	}{
		{"ours", map[string]plan{"a": {}, "b": {dials: []string{"a"}}, "c": {dials: []string{"b"}}, "d": {dials: []string{"c"}}}},
		{"mixed", map[string]plan{
			"a": {}, "b": {kind: rust, dials: []string{"a"}},
			"c": {kind: rustOlder, dials: []string{"b"}}, "d": {dials: []string{"c"}},
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			m := startMesh(t, c.plans)
			name := unique("bench")
			m["a"].generator().publish(t, name, loadRate)
			m.awaitEverywhere(t, name)
			m["d"].generator().watch(t, name, loadViewers).expectAll(t, loadViewers, loadGroups)
		})
	}
}
