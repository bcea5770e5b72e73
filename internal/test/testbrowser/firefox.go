package testbrowser

import (
	"fmt"
	"os/exec"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// firstWebTransportFirefox is the first version of Firefox in which our pages use WebTransport.
const firstWebTransportFirefox = 155

// Firefox starts a current Firefox for this test, with an audio device: without one its AudioContext never runs. It supports
// Wait, Become, Evaluate, Click, Console and Screenshot. It does not wait for a processor, so call [Shared] first.
func Firefox(t *testing.T, configure ...func(*exec.Cmd)) *Browser {
	t.Helper()
	const remedy = "micromamba install -c conda-forge firefox"
	path := testtool.Find(t, "firefox", remedy)
	out, err := exec.Command(path, "--version").Output()
	if err != nil {
		t.Fatalf("firefox --version: %v", err)
	}
	// Debian's command "firefox" starts the ESR.
	var major int
	if _, err := fmt.Sscanf(string(out), "Mozilla Firefox %d.", &major); err != nil || major < firstWebTransportFirefox {
		testtool.Missing(t, "firefox", remedy)
	}
	return launchFirefox(t, path, configure)
}

// FirefoxESR is like [Firefox], for the Extended Support Release that Debian ships.
func FirefoxESR(t *testing.T, configure ...func(*exec.Cmd)) *Browser {
	t.Helper()
	return launchFirefox(t, testproc.Tool(t, "firefox-esr"), configure)
}

func launchFirefox(t *testing.T, path string, configure []func(*exec.Cmd)) *Browser {
	t.Helper()
	cmd := Node(t, ToolsDir, "firefox.mjs", path)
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
