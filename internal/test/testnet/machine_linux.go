package testnet

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

//go:embed boot.sh
var bootScript string

// Machine is a host with files, users and a systemd of its own. It begins as a copy of this system without its services.
type Machine struct {
	*Host
	pid string // of its systemd
}

// Boot starts a machine that runs until the test ends.
func (h *Host) Boot(t testing.TB) *Machine {
	t.Helper()
	testtool.Find(t, "systemctl", "apt-get install systemd")
	cgroup, err := newCgroup()
	if err != nil {
		testtool.Missing(t, "a cgroup for systemd", "run as root, with cgroup v2 mounted for writing: "+err.Error())
	}
	var log bytes.Buffer
	cmd := exec.Command("bash", "-c", bootScript, h.name, t.TempDir(), cgroup)
	h.Place(cmd)
	cmd.Stderr = &log
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	booted := false
	t.Cleanup(func() {
		in.Close()
		if err := cmd.Wait(); err != nil || !booted {
			t.Errorf("machine %s: %v\n%s", h.name, err, &log)
		}
	})
	m := &Machine{Host: h}
	if _, err := fmt.Fscan(out, &m.pid); err != nil {
		t.Fatalf("boot %s: %v", h.name, err)
	}
	if out, err := m.Shell("until systemctl is-active --quiet multi-user.target 2>/dev/null; do sleep 0.1; done"); err != nil {
		t.Fatalf("boot %s: %v: %s", h.name, err, out)
	}
	booted = true
	return m
}

// newCgroup creates a cgroup below that of this process.
func newCgroup() (string, error) {
	var path string
	for _, in := range [][2]string{{"/proc/self/mounts", `(?m)^\S+ (\S+) cgroup2 `}, {"/proc/self/cgroup", `(?m)^0::(.*)`}} {
		text, _ := os.ReadFile(in[0])
		found := regexp.MustCompile(in[1]).FindSubmatch(text)
		if found == nil {
			return "", fmt.Errorf("no cgroup v2 in %s", in[0])
		}
		path = filepath.Join(path, string(found[1]))
	}
	return os.MkdirTemp(path, "moqmesh-test")
}

// Path is where the test finds a file of the machine. It must not lead through an absolute symbolic link.
func (m *Machine) Path(name string) string { return filepath.Join("/proc", m.pid, "root", name) }

// Shell runs commands as root, in /root, up to the first that fails and for at most two minutes. It returns their output.
func (m *Machine) Shell(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "nsenter", "--target", m.pid, "--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup",
		"bash", "-eo", "pipefail", "-c", "umask 022; cd\n"+script)
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root"}
	cmd.WaitDelay = 5 * time.Second
	out, err := cmd.CombinedOutput()
	return string(out), err
}
