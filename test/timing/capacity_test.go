//go:build timing

package timing

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestCapacitySearch: "bench capacity" starts the relay beside it for each run, doubles a load that loses nothing, and
// writes its report.
func TestCapacitySearch(t *testing.T) {
	dir := t.TempDir()
	table := testproc.Run(t, "capacity", exec.Command(testproc.Program(t, "moqmesh"), "bench", "capacity", "--relays", "moqmesh-relay",
		"--load", "chat", "--viewers", "2", "--runs", "2", "--duration", "300ms", "--warmup", "0s", "--relay-cpus", "", "--load-cpus", "", "--out", dir))
	files, _ := filepath.Glob(filepath.Join(dir, "*-capacity.json"))
	if len(files) != 1 || !strings.Contains(string(table), "| moqmesh-relay | ") {
		t.Fatalf("wrote %v and printed\n%s", files, table)
	}
	raw, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	var r bench.CapacityReport
	if err := json.Unmarshal(raw, &r); err != nil || len(r.Relays) != 1 || len(r.Relays[0].Steps) != 2 {
		t.Fatalf("%v: %s", err, raw)
	}
	first, second := r.Relays[0].Steps[0], r.Relays[0].Steps[1]
	if first.Viewers != 2 || first.Delivered != 1 || first.P99 == 0 || second.Viewers != 4 || second.Error != "" {
		t.Errorf("runs %+v and %+v, want 2 viewers who get everything, then 4", first, second)
	}
}
