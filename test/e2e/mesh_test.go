//go:build e2e

package e2e

import (
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestMeshChain sends a broadcast through three relays of ours and takes the middle one away.
func TestMeshChain(t *testing.T) {
	t.Parallel()
	m := testrelay.StartMesh(t, map[string]testrelay.Plan{"a": {Dials: []string{"b"}}, "b": {}, "c": {Dials: []string{"b"}}})
	name := testproc.Unique("chain")
	testrelay.Publish(t, m["a"].Relay, name)
	m.AwaitEverywhere(t, name)
	m.AwaitWay(t, m["c"], name, "a", "b", "c")

	first := testrelay.Watch(t, m["c"].Relay, name)
	first.Await(t, 2*testrelay.StreamRate)
	second := testrelay.Watch(t, m["c"].Relay, name)
	second.Await(t, testrelay.StreamRate)
	for _, relay := range []string{"a", "b"} {
		if got := m[relay].Pulls(t); got != 1 {
			t.Errorf("%s was pulled from %d times for two viewers, want once", relay, got)
		}
	}
	first.Intact(t)
	second.Intact(t)

	m["b"].Kill(t)
	m["b"].Restart(t)
	first.Await(t, testrelay.StreamRate)
	second.Await(t, testrelay.StreamRate)
	m.AwaitWay(t, m["c"], name, "a", "b", "c")
	t.Logf("the restart cost the first viewer %v", first.Came.Silence().Round(time.Millisecond))
}

// TestMeshRolling replaces the relays in the middle of a chain one after the other, as an upgrade
// does, while somebody watches at its end: everything comes, and once, though there is no way around.
func TestMeshRolling(t *testing.T) {
	t.Parallel()
	m := testrelay.StartMesh(t, map[string]testrelay.Plan{
		"a": {}, "b": {Dials: []string{"a"}, Drain: "1s", Linger: "10s"},
		"c": {Dials: []string{"b"}, Drain: "1s", Linger: "10s"}, "d": {Dials: []string{"c"}, Linger: "10s"},
	})
	name := testproc.Unique("rolling")
	testrelay.Publish(t, m["a"].Relay, name)
	m.AwaitEverywhere(t, name)
	v := testrelay.Watch(t, m["d"].Relay, name)
	v.Await(t, testrelay.StreamRate)
	for _, middle := range []string{"b", "c"} {
		asked := time.Now()
		m[middle].Process.Signal(syscall.SIGTERM)
		m[middle].Process.Succeed(t)
		m[middle].Restart(t)
		v.Await(t, 2*testrelay.StreamRate)
		t.Logf("replacing %s cost the viewer %v", middle, v.Came.SilenceSince(asked).Round(time.Millisecond))
	}
	v.Intact(t)
}

// TestMeshAsymmetricPrices prices a link of ours high in one direction only. What comes the
// dear way goes around, what goes the other way does not.
func TestMeshAsymmetricPrices(t *testing.T) {
	t.Parallel()
	m := testrelay.StartMesh(t, map[string]testrelay.Plan{
		"a": {}, "b": {Dials: []string{"a"}}, "c": {Dials: []string{"a?cost=30&egress=1", "b"}},
	})
	fromA, fromC := testproc.Unique("from-a"), testproc.Unique("from-c")
	testrelay.Publish(t, m["a"].Relay, fromA)
	testrelay.Publish(t, m["c"].Relay, fromC)
	m.AwaitWay(t, m["c"], fromA, "a", "b", "c")
	m.AwaitWay(t, m["a"], fromC, "c", "a")
}
