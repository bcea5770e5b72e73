package interop

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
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
	v.await(t, streamRate, 10*time.Second)
	m["b"].kill(t)
	if !slices.Contains(left, "b") {
		m.awaitWay(t, m["c"], name, left...)
		v.await(t, streamRate, 10*time.Second)
		t.Logf("the way around took %v", v.came.silence().Round(time.Millisecond))
	}
	m["b"].restart(t)
	m.awaitWay(t, m["c"], name, "a", "b", "c")
	v.await(t, streamRate, 40*time.Second)
	t.Logf("longest silence %v", v.came.silence().Round(time.Millisecond))
}

// oldest is a commit of ours from before there were clusters.
const oldest = "79d7827"

// TestMeshOlderOurs dials a relay of an older build of ours, and watches through either what
// is published at the other.
func TestMeshOlderOurs(t *testing.T) {
	t.Parallel()
	m := startMesh(t, map[string]plan{
		"a": {dials: []string{"old"}}, "b": {dials: []string{"a"}}, "old": {leaf: buildOlder(t)},
	})
	for _, from := range m.sorted() {
		name := unique("from-" + from.name)
		publish(t, from.relay, name)
		m.awaitEverywhere(t, name)
		m.watchEverywhere(t, name)
	}
}

// buildOlder builds the relay of the commit oldest.
func buildOlder(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := exec.Command("git", "cat-file", "-e", oldest).Run(); err != nil {
		testtool.Missing(t, "commit "+oldest, "git fetch --unshallow")
	}
	source, program := filepath.Join(dir, "source"), filepath.Join(dir, "moqmesh-relay")
	run(t, "git", time.Minute, exec.Command("git", "clone", "--quiet", "--shared", "--no-checkout", "..", source))
	run(t, "git", time.Minute, exec.Command("git", "-C", source, "checkout", "--quiet", oldest))
	build := exec.Command("go", "build", "-o", program, "./cmd/moqmesh-relay")
	build.Dir, build.Env = source, append(os.Environ(), "GOWORK=off")
	run(t, "build", 5*time.Minute, build)
	return program
}
