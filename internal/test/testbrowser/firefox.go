package testbrowser

import (
	"os/exec"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// Firefox starts Firefox for this test, with an audio device: without one its AudioContext never runs. It supports Wait,
// Become, Evaluate, Click, Console and Screenshot. It does not wait for a processor, so call [Shared] first.
func Firefox(t *testing.T, configure ...func(*exec.Cmd)) *Browser {
	t.Helper()
	cmd := Node(t, ToolsDir, "firefox.mjs", testproc.Tool(t, "firefox-esr"))
	cmd.Env = audioDevice(t)
	for _, f := range configure {
		f(cmd)
	}
	b, err := launchDriver(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.quit)
	return b
}
