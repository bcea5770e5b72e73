package interop

import (
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// TestMeshRestart kills a Rust relay under a viewer of ours and starts it again, with and
// without a way around it.
func TestMeshRestart(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{rust, rustOlder} {
		t.Run(kind+"/no other way", func(t *testing.T) {
			t.Parallel()
			m := startMesh(t, map[string]plan{
				"a": {}, "b": {kind: kind, dials: []string{"a"}}, "c": {dials: []string{"b"}},
			})
			restartCell(t, m, []string{"a", "b", "c"})
		})
		t.Run(kind+"/way around", func(t *testing.T) {
			t.Parallel()
			m := startMesh(t, map[string]plan{
				"a": {}, "b": {kind: kind, dials: []string{"a?cost=1"}},
				"c": {dials: []string{"b?cost=1", "d?cost=9"}}, "d": {dials: []string{"a?cost=9"}},
			})
			restartCell(t, m, []string{"a", "d", "c"})
		})
	}
}

// restartCell kills b under a viewer at c, waits for frames on the way that is left, if any,
// and for b's again once it is back.
func restartCell(t *testing.T, m mesh, left []string) {
	name := unique("restart")
	publish(t, m["a"].relay, name)
	m.awaitEverywhere(t, name)
	m.awaitWay(t, m["c"], name, "a", "b", "c")
	v := watch(t, m["c"].relay, name)
	v.await(t, streamRate)
	m["b"].kill(t)
	if !slices.Contains(left, "b") {
		m.awaitWay(t, m["c"], name, left...)
		v.await(t, streamRate)
		t.Logf("the way around took %v", v.came.silence().Round(time.Millisecond))
	}
	m["b"].restart(t)
	m.awaitWay(t, m["c"], name, "a", "b", "c")
	v.await(t, streamRate)
	t.Logf("longest silence %v", v.came.silence().Round(time.Millisecond))
}

// oldest is a commit of ours from before there were clusters.
const oldest = "79d7827"

// TestMeshOlderOurs dials a relay of an older build of ours, and watches through either what
// is published at the other.
func TestMeshOlderOurs(t *testing.T) {
	t.Parallel()
	_, bin := buildCommit(t, oldest, "./cmd/moqmesh-relay")
	m := startMesh(t, map[string]plan{
		"a": {dials: []string{"old"}}, "b": {dials: []string{"a"}}, "old": {leaf: filepath.Join(bin, "moqmesh-relay")},
	})
	for _, from := range m.sorted() {
		name := unique("from-" + from.name)
		publish(t, from.relay, name)
		m.awaitEverywhere(t, name)
		m.watchEverywhere(t, name)
	}
}
