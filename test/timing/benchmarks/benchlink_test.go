//go:build timing

package benchmarks

import (
	"os/exec"
	"regexp"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestBenchLink: a link between two real relays carries 2,000 broadcasts, and the comparison reports their cost.
func TestBenchLink(t *testing.T) {
	testproc.Program(t, "moqmesh-relay")
	table := testproc.Run(t, "bench", exec.Command(testproc.Program(t, "moqmesh"), "bench", "compare", "--quick", "--out", t.TempDir(),
		"--relays", "moqmesh-relay", "--loads", "link-small-path", "--schemes", "moqt", "--duration", "1s", "--relay-cpus", "", "--load-cpus", ""))
	if !regexp.MustCompile(`link-small-path .* moqmesh-relay \| [1-9].* 100.000 %`).Match(table) {
		t.Errorf("no CPU time, or frames were lost:\n%s", table)
	}
}
