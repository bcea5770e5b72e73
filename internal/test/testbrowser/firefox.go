package testbrowser

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// Firefox starts Firefox for this test, with an audio device: without one its AudioContext never runs. It supports Wait,
// Become, Evaluate, Click, Console and Screenshot. It does not wait for a processor, so call [Shared] first.
func Firefox(t *testing.T) *Browser {
	t.Helper()
	cmd := Node(t, ToolsDir, "firefox.mjs", testproc.Tool(t, "firefox-esr"))
	pulseaudio := testproc.Tool(t, "pulseaudio")
	home, err := os.MkdirTemp("", "firefox") // t.TempDir can be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	socket := filepath.Join(home, "pulse.sock")
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_RUNTIME_DIR="+home, "PULSE_SERVER=unix:"+socket)

	device := exec.Command(pulseaudio, "-n", "--daemonize=no", "--exit-idle-time=-1", "--disable-shm", "--use-pid-file=no",
		"-L", "module-null-sink rate=48000", "-L", "module-native-protocol-unix auth-anonymous=1 socket="+socket)
	device.Env = cmd.Env
	testproc.Start(t, "pulseaudio", device)
	testproc.Eventually(t, "PulseAudio listens", func() error {
		_, err := os.Stat(socket)
		return err
	})

	b, err := launchDriver(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.quit)
	return b
}
