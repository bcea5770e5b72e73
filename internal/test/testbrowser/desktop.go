package testbrowser

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// Display starts an X server and an audio device for this test. It returns the whole environment of a program that uses
// them, with a HOME of its own.
func Display(t *testing.T) (env []string) {
	t.Helper()
	xvfb := testproc.Tool(t, "Xvfb")
	env = audioDevice(t)
	number, err := os.Create(filepath.Join(t.TempDir(), "display"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = number.Close() }()

	// With -displayfd the server picks a free display, and writes its number and a newline once it is ready.
	server := exec.Command(xvfb, "-displayfd", "3", "-screen", "0", "1100x800x24", "-nolisten", "tcp")
	server.ExtraFiles = []*os.File{number}
	testproc.Start(t, "Xvfb", server)
	testproc.Eventually(t, "Xvfb is ready", func() error {
		written, err := os.ReadFile(number.Name())
		if err != nil {
			return err
		}
		display, whole := strings.CutSuffix(string(written), "\n")
		if !whole {
			return testproc.ErrNotYet
		}
		env = append(env, "DISPLAY=:"+display, "LIBGL_ALWAYS_SOFTWARE=1")
		return nil
	})
	return env
}

// audioDevice starts PulseAudio for this test, and returns the environment of a program that uses it.
func audioDevice(t *testing.T) (env []string) {
	t.Helper()
	pulseaudio := testproc.Tool(t, "pulseaudio")
	home, err := os.MkdirTemp("", "home") // t.TempDir can be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	socket := filepath.Join(home, "pulse.sock")
	env = append(os.Environ(), "HOME="+home, "XDG_RUNTIME_DIR="+home, "PULSE_SERVER=unix:"+socket)

	device := exec.Command(pulseaudio, "-n", "--daemonize=no", "--exit-idle-time=-1", "--disable-shm", "--use-pid-file=no",
		"-L", "module-null-sink rate=48000", "-L", "module-native-protocol-unix auth-anonymous=1 socket="+socket)
	device.Env = env
	testproc.Start(t, "pulseaudio", device)
	testproc.Eventually(t, "PulseAudio listens", func() error {
		_, err := os.Stat(socket)
		return err
	})
	return env
}
