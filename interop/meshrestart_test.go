//go:build interop

package interop

import (
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestMeshRestart kills a Rust relay under a viewer of ours and starts it again, with and
// without a way around it.
func TestMeshRestart(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{testrelay.Rust, testrelay.RustOlder} {
		t.Run(kind+"/no other way", func(t *testing.T) {
			t.Parallel()
			m := testrelay.StartMesh(t, map[string]testrelay.Plan{
				"a": {}, "b": {Kind: kind, Dials: []string{"a"}}, "c": {Dials: []string{"b"}},
			})
			restartCell(t, m, []string{"a", "b", "c"})
		})
		t.Run(kind+"/way around", func(t *testing.T) {
			t.Parallel()
			m := testrelay.StartMesh(t, map[string]testrelay.Plan{
				"a": {}, "b": {Kind: kind, Dials: []string{"a?cost=1"}},
				"c": {Dials: []string{"b?cost=1", "d?cost=9"}}, "d": {Dials: []string{"a?cost=9"}},
			})
			restartCell(t, m, []string{"a", "d", "c"})
		})
	}
}

// restartCell kills b under a viewer at c, waits for frames on the way that is left, if any,
// and for b's again once it is back.
func restartCell(t *testing.T, m testrelay.Mesh, left []string) {
	name := testproc.Unique("restart")
	testrelay.Publish(t, m["a"].Relay, name)
	m.AwaitEverywhere(t, name)
	m.AwaitWay(t, m["c"], name, "a", "b", "c")
	v := testrelay.Watch(t, m["c"].Relay, name)
	v.Await(t, testrelay.StreamRate)
	m["b"].Kill(t)
	if !slices.Contains(left, "b") {
		m.AwaitWay(t, m["c"], name, left...)
		v.Await(t, testrelay.StreamRate)
		t.Logf("the way around took %v", v.Came.Silence().Round(time.Millisecond))
	}
	m["b"].Restart(t)
	m.AwaitWay(t, m["c"], name, "a", "b", "c")
	v.Await(t, testrelay.StreamRate)
	t.Logf("longest silence %v", v.Came.Silence().Round(time.Millisecond))
}
