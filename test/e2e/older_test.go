//go:build e2e && long

package e2e

import (
	"path/filepath"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// oldest is a commit of ours from before there were clusters.
const oldest = "79d7827"

// TestMeshOlderOurs dials a relay of an older build of ours, and watches through either what
// is published at the other.
func TestMeshOlderOurs(t *testing.T) {
	t.Parallel()
	_, bin := testproc.BuildCommit(t, oldest, "./cmd/moqmesh-relay")
	m := testrelay.StartMesh(t, map[string]testrelay.Plan{
		"a": {Dials: []string{"old"}}, "b": {Dials: []string{"a"}}, "old": {Leaf: filepath.Join(bin, "moqmesh-relay")},
	})
	for _, from := range m.Sorted() {
		name := testproc.Unique("from-" + from.Name)
		testrelay.Publish(t, from.Relay, name)
		m.AwaitEverywhere(t, name)
		m.WatchEverywhere(t, name)
	}
}
