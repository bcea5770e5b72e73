//go:build timing

package timing

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestBenchRealCase: the benchmarks start their relays and print their rows. Figures are not judged, and on a machine
// that stalls they may give up on a relay or a session, except in the long form, which runs alone.
func TestBenchRealCase(t *testing.T) {
	testproc.Program(t, "moqmesh-relay") // it lies beside the tool
	const compare = "compare --quick --relays moqmesh-relay --duration 1s --schemes https --loads "
	for name, c := range map[string]struct{ args, want string }{
		"chain":       {compare + "hd-chain", `\| hd-chain \| moq-lite-05 \| https \| \d`},
		"first frame": {compare + "first-frame", `\| https \| moqmesh-relay \| \d+\.\d \|`},
		"idle":        {compare + "idle", `\| https \| moqmesh-relay \| \d+ \| \d+ \|`},
		"storm":       {"storm --viewers 10 --watchers 3 --ramp 0s --duration 20s", `\| frames lost by the watchers \| \d+ \|`},
	} {
		t.Run(name, func(t *testing.T) {
			args := append(strings.Fields("bench "+c.args), "--relay-cpus", "", "--load-cpus", "", "--out", t.TempDir())
			out, err := exec.CommandContext(t.Context(), testproc.Program(t, "moqmesh"), args...).CombinedOutput()
			if err != nil && !testtool.Long {
				c.want = `no answer on /health|do not get in|timeout|timed out|deadline exceeded|no recent network activity|session: `
			}
			if err != nil && testtool.Long || !regexp.MustCompile(c.want).Match(out) {
				t.Errorf("%v, want %q in\n%s", err, c.want, out)
			}
		})
	}
}
