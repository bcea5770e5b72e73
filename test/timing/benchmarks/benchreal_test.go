//go:build timing

package benchmarks

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestBenchRealCase: the benchmarks start their relays and print their rows. Figures are not judged.
func TestBenchRealCase(t *testing.T) {
	testproc.Program(t, "moqmesh-relay") // it lies beside the tool
	const compare = "compare --quick --relays moqmesh-relay --duration 1s --schemes https --loads "
	for name, c := range map[string]struct{ args, want string }{
		"chain":       {compare + "hd-chain", `\| hd-chain \| moq-lite-05 \| https \| \d`},
		"objects":     {compare + "sd-objects --protocols moq-transport-18", `\| sd-objects \| moq-transport-18 \| https \| [1-9]`},
		"first frame": {compare + "first-frame", `\| https \| moqmesh-relay \| \d+\.\d \|`},
		"idle":        {compare + "idle", `\| https \| moqmesh-relay \| \d+ \| \d+ \|`},
		"storm":       {"storm --viewers 10 --watchers 3 --ramp 0s --duration 20s", `\| frames lost by the watchers \| \d+ \|`},
	} {
		t.Run(name, func(t *testing.T) {
			args := append(strings.Fields("bench "+c.args), "--relay-cpus", "", "--load-cpus", "", "--out", t.TempDir())
			out, err := exec.CommandContext(t.Context(), testproc.Program(t, "moqmesh"), args...).CombinedOutput()
			if err != nil || !regexp.MustCompile(c.want).Match(out) {
				t.Errorf("%v, want %q in\n%s", err, c.want, out)
			}
		})
	}
}
