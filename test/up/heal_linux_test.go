//go:build e2e

package up

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (m *upMachine) signalParts(t *testing.T, signal syscall.Signal, parts ...string) {
	t.Helper()
	for _, part := range parts {
		pid, err := strconv.Atoi(m.pids()[part])
		must(t, err)
		must(t, syscall.Kill(pid, signal))
	}
}

// awaitCondition waits until the API lists a condition, or no longer does.
func (m *upMachine) awaitCondition(t *testing.T, code condition.Code, raised bool) {
	t.Helper()
	testproc.Eventually(t, fmt.Sprintf("%s is raised: %v", code, raised), func() error {
		fleet, _, err := m.api(m.OperatorKey).Fleet(t.Context())
		if err == nil && strings.Contains(fmt.Sprint(fleet.Conditions), string(code)) != raised {
			err = fmt.Errorf("the conditions are %v", fleet.Conditions)
		}
		return err
	})
}

func TestHungPartsAreReplaced(t *testing.T) {
	t.Parallel()
	m := newUpMachine(t)
	m.start(t, append([]string{"up"}, m.ports...)...)
	before, hung := m.pids(), []string{"archive", "control", "ingest", "relay"}
	if testtool.Long { // a machine that is suspended for longer than a part may be silent
		m.Signal(syscall.SIGSTOP)
		m.signalParts(t, syscall.SIGSTOP, upParts...)
		time.Sleep(15 * time.Second)
		m.Signal(syscall.SIGCONT)
		time.Sleep(2 * time.Second)
		m.signalParts(t, syscall.SIGCONT, upParts...)
	}
	m.signalParts(t, syscall.SIGSTOP, hung...)
	for _, part := range hung {
		m.AwaitLog(t, "moqmesh-"+part+" has hung")
	}
	m.awaitHealthy(t)
	if got := m.replacedSince(before); !slices.Equal(got, hung) {
		t.Errorf("%v have new processes, want %v", got, hung)
	}
	m.awaitCondition(t, condition.PartHung, true)
	m.stream(t)
	testproc.Run(t, "afterwards", m.watchAt(t, m.Relay, "--count", "10"))
}

func TestWatchdogIsFed(t *testing.T) {
	t.Parallel()
	m := newUpMachine(t)
	address := &net.UnixAddr{Net: "unixgram", Name: "@moqmesh-test-" + m.ports[0]}
	systemd, err := net.ListenUnixgram("unixgram", address)
	must(t, err)
	t.Cleanup(func() { _ = systemd.Close() })
	await := func(state string) string {
		t.Helper()
		must(t, systemd.SetReadDeadline(time.Now().Add(testproc.Timeout)))
		for message := make([]byte, 256); ; {
			n, err := systemd.Read(message)
			if must(t, err); bytes.HasPrefix(message[:n], []byte(state)) {
				return string(message[:n])
			}
		}
	}
	must(t, os.Mkdir(m.dir, 0o700))
	m.writeSettings(t, "[relay]\ndrain_timeout = '10m'\n")
	cmd := m.command(t, append([]string{"up"}, m.ports...)...)
	cmd.Env = append(os.Environ(), "NOTIFY_SOCKET="+address.Name, "WATCHDOG_USEC=6000000")
	m.Process = testproc.Start(t, "up", cmd)
	await("WATCHDOG=1")
	testproc.Eventually(t, "the relay has started", func() error { _, err := os.Stat(m.dir + "/run/ingest.pid"); return err })
	m.Signal(syscall.SIGTERM)
	_, micros, _ := strings.Cut(await("STOPPING=1"), "EXTEND_TIMEOUT_USEC=")
	if asked, _ := time.ParseDuration(micros + "us"); asked < 10*time.Minute {
		t.Errorf("it asks systemd for %v to stop, and the relay may drain for 10 minutes", asked)
	}
}

func TestStartOnAFullDisk(t *testing.T) {
	t.Parallel()
	testtool.NeedRoot(t)
	m := newUpMachine(t)
	must(t, os.Mkdir(m.dir, 0o700))
	must(t, syscall.Mount("tmpfs", m.dir, "tmpfs", 0, "size=48m,mode=0700"))
	t.Cleanup(func() { _ = syscall.Unmount(m.dir, syscall.MNT_DETACH) })
	m.writeSettings(t, "[archive]\nretention.min_free = '1MiB'\n")
	m.start(t, append([]string{"up"}, m.ports...)...)
	encoder := m.stream(t)
	m.awaitClip(t, 30)
	encoder.Stop()
	testproc.Terminate(t, m.Process)

	filler := filepath.Join(m.dir, "filler")
	if err := os.WriteFile(filler, make([]byte, 48<<20), 0o600); err == nil {
		t.Fatal("the disk is not full")
	}
	m.launch(t, "up")
	testproc.Eventually(t, "the archive has stopped recording", func() error {
		log := golden.Read(t, m.LogPath)
		if !m.Running() {
			t.Fatalf("it has exited:\n%s", log)
		}
		if !strings.Contains(log, "recording stopped: the disk is full") {
			return errors.New("the log does not say so")
		}
		return nil
	})
	must(t, os.Remove(filler))
	m.awaitHealthy(t)
	m.awaitClip(t, 30)
	m.stream(t)
}

func TestBadFilesAreFoundAndSurvived(t *testing.T) {
	t.Parallel()
	m := newUpMachine(t)
	must(t, os.Mkdir(m.dir, 0o700))
	disk, hook := filepath.Join(t.TempDir(), "disk"), filepath.Join(t.TempDir(), "hook.url")
	m.writeSettings(t, fmt.Sprintf("[archive]\nfolder = '%s/rec'\n[control]\noperator_alert_url_file = '%s'\n", disk, hook))
	m.start(t, append([]string{"up"}, m.ports...)...)
	m.awaitCondition(t, condition.ChannelUnusable, true)
	if warnings := m.change(t, "--reload").Warnings; len(warnings) != 1 || !strings.Contains(warnings[0], "up.toml:4:1: control.operator_alert_url_file") {
		t.Errorf("the reload warns of %q", warnings)
	}
	must(t, os.WriteFile(hook, nil, 0o600))
	m.awaitCondition(t, condition.ChannelUnusable, false)

	testproc.Terminate(t, m.Process)
	must(t, os.Rename(disk, disk+".unmounted"))
	m.fails(t, 1, "up.toml:2:1: archive.folder: the recordings are no longer in", "up")
	must(t, os.Rename(disk+".unmounted", disk))
	m.start(t, "up")
}
