package interop

import (
	"syscall"
	"testing"
	"time"
)

// TestMeshRolling replaces the relays in the middle of a chain one after the other, as an upgrade
// does, while somebody watches at its end: everything comes, and once, though there is no way around.
func TestMeshRolling(t *testing.T) {
	t.Parallel()
	m := startMesh(t, map[string]plan{
		"a": {}, "b": {dials: []string{"a"}, drain: "1s", linger: "10s"},
		"c": {dials: []string{"b"}, drain: "1s", linger: "10s"}, "d": {dials: []string{"c"}, linger: "10s"},
	})
	name := unique("rolling")
	publish(t, m["a"].relay, name)
	m.awaitEverywhere(t, name)
	v := watch(t, m["d"].relay, name)
	v.await(t, streamRate)
	for _, middle := range []string{"b", "c"} {
		asked := time.Now()
		m[middle].process.signal(syscall.SIGTERM)
		m[middle].process.succeed(t)
		m[middle].restart(t)
		v.await(t, 2*streamRate)
		t.Logf("replacing %s cost the viewer %v", middle, v.came.silenceSince(asked).Round(time.Millisecond))
	}
	v.intact(t)
}
