//go:build timing

package timing

import (
	"os/exec"
	"regexp"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestBenchFailover: the benchmark builds its mesh, breaks it and prints a row. Its figures are not judged, and on a
// machine that is too busy for a steady stream it may refuse to measure, except in the long form, which runs alone.
func TestBenchFailover(t *testing.T) {
	testproc.Program(t, "moqmesh-relay") // it lies beside the tool
	out, err := exec.CommandContext(t.Context(), testproc.Program(t, "moqmesh"),
		"bench", "failover", "--meshes", "ours", "--scenarios", "term", "--runs", "1", "--watch", "0s").CombinedOutput()
	want := `(?m)^\| a: SIGTERM \| \d+\.\d\d / \d+`
	if err != nil && !testtool.Long {
		want = `the stream does not settle|no answer on /health in 10 s`
	}
	if err != nil && testtool.Long || !regexp.MustCompile(want).Match(out) {
		t.Errorf("%v, want %q in\n%s", err, want, out)
	}
}
