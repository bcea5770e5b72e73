//go:build timing

package benchmarks

import (
	"os/exec"
	"regexp"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestBenchRegress compares the build with itself. A single round has no verdict, so no figure can fail the test.
func TestBenchRegress(t *testing.T) {
	for _, name := range []string{"fanout", "link", "storm", "archive", "meter", "lines"} {
		t.Run(name, func(t *testing.T) {
			if name != "fanout" && name != "link" {
				testtool.LongOnly(t)
			}
			if name == "archive" {
				testproc.Need(t, "ffmpeg")
			}
			out, err := exec.CommandContext(t.Context(), testproc.Program(t, "moqmesh"), "bench", "regress",
				"--baseline", testproc.Program(t, ""), "--cases", name, "--quick", "--rounds", "1",
				"--server-cpus", "", "--load-cpus", "").CombinedOutput()
			const positive = `[\d.]*[1-9][\d.]* \| `
			want := regexp.MustCompile(`\| ` + name + ` \| [^|]+ \| ` + positive + positive + `.* too few rounds`)
			if err != nil || !want.Match(out) {
				t.Errorf("%v, want %q in\n%s", err, want, out)
			}
		})
	}
}
