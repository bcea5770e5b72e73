//go:build timing

package benchmarks

import (
	"os/exec"
	"regexp"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestBenchFailover: the benchmark builds its mesh, kills a relay, and reports a gap of 0.1 to 1 s and no loss.
func TestBenchFailover(t *testing.T) {
	out := testproc.Run(t, "bench", exec.Command(testproc.Program(t, "moqmesh"),
		"bench", "failover", "--meshes", "ours", "--scenarios", "kill", "--runs", "1", "--watch", "0s"))
	want := regexp.MustCompile(`(?m)^\| a: kill -9 \| 0\.[1-9]\d / 0(, \d pauses)? \|`)
	if !want.Match(out) {
		t.Errorf("want %q in\n%s", want, out)
	}
}
