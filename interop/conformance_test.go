//go:build interop

package interop

import (
	"bytes"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

const (
	// conformanceCases are what aiomoqt asks of a relay. Where a draft lacks what a case is about, it passes.
	conformanceCases = 37
	// draft14Cases are those of the last release that speaks draft 14.
	draft14Cases = 12
)

// TestConformance has aiomoqt's own client judge the relay, in each draft that it speaks,
// over QUIC and WebTransport.
//
// It is not parallel: its Python processes fill the machine, and would starve the tests beside it.
func TestConformance(t *testing.T) {
	r := testrelay.Start(t, testrelay.Config{})
	run, wait := testproc.SideBySide(t, 5)
	defer wait()
	for _, draft := range pythonDrafts {
		for _, scheme := range []string{"moqt", "https"} {
			run(scheme+"/"+draft, func(t *testing.T) {
				cmd := aiomoqt(t, draft, "conformance_aiomoqt.py", "--tls-disable-verify", "--draft", draft,
					"--relay", r.URL(scheme)+testproc.Unique("conformance")) // where no other client's names come and go
				checkConformance(t, cmd, draft)
			})
		}
	}
}

// checkConformance reads the report, which is in the Test Anything Protocol. The program ends with an
// error when a case has failed.
func checkConformance(t *testing.T, cmd *exec.Cmd, draft string) {
	var report bytes.Buffer
	cmd.Stdout = &report
	client := testproc.Start(t, "client", cmd)
	if err := client.Wait(testproc.Timeout); client.Running() {
		t.Fatal(err)
	}
	results := tapLine.FindAllStringSubmatch(report.String(), -1)
	want := conformanceCases
	if draft == "14" {
		want = draft14Cases
	}
	if len(results) != want {
		t.Fatalf("%d cases, want %d:\n%s", len(results), want, &report)
	}
	for _, m := range results {
		if strings.HasPrefix(m[0], "not") {
			t.Errorf("%s has failed", m[1])
		}
	}
}

var tapLine = regexp.MustCompile(`(?m)^(?:not )?ok \d+ - (\S+)`)
