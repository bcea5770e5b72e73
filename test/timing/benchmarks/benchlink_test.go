//go:build timing

package benchmarks

import (
	"os"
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

// TestBenchVariantAndFloor: our relay runs twice, the second time with the given argument, and both are held against the floor.
func TestBenchVariantAndFloor(t *testing.T) {
	testproc.Program(t, "moqmesh-relay")
	traces := t.TempDir()
	table := testproc.Run(t, "bench", exec.Command(testproc.Program(t, "moqmesh"), "bench", "compare", "--quick", "--out", t.TempDir(),
		"--relays", "moqmesh-relay", "--variant=--quic-qlog="+traces, "--loads", "chat", "--schemes", "moqt", "--duration", "1s", "--relay-cpus", "", "--load-cpus", ""))
	if !regexp.MustCompile(`floor, µs a frame \| moqmesh-relay \| moqmesh-relay-variant \|\n.*\n\| chat \| \S+ \| moqt( \| [0-9.]+){3} \|`).Match(table) {
		t.Errorf("no multiples of the floor:\n%s", table)
	}
	if files, err := os.ReadDir(traces); len(files) == 0 {
		t.Errorf("the variant has written no traces, %v", err)
	}
}
