//go:build e2e

package up

import (
	"encoding/json"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up"
)

func (m *upMachine) writeSettings(t *testing.T, settings string) {
	t.Helper()
	if err := os.WriteFile(m.dir+"/up.toml", []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
}

// pids returns the process ids of the parts that have one.
func (m *upMachine) pids() map[string]string {
	all := make(map[string]string)
	for _, part := range upParts {
		if pid, err := os.ReadFile(m.dir + "/run/" + part + ".pid"); err == nil {
			all[part] = strings.TrimSpace(string(pid))
		}
	}
	return all
}

// replacedSince returns the parts that have other processes now, in alphabetical order.
func (m *upMachine) replacedSince(before map[string]string) []string {
	now := m.pids()
	maps.DeleteFunc(now, func(part, pid string) bool { return before[part] == pid })
	return slices.Sorted(maps.Keys(now))
}

// change runs "moqmesh up" with flags that make the running service change.
func (m *upMachine) change(t *testing.T, flags ...string) (changes up.Changes) {
	t.Helper()
	out := testproc.Run(t, flags[0], m.command(t, append([]string{"up", "--json"}, flags...)...))
	if err := json.Unmarshal(out, &changes); err != nil {
		t.Fatalf("%v in %q", err, out)
	}
	return changes
}

// reload applies settings, and checks which parts get new processes.
func (m *upMachine) reload(t *testing.T, settings string, want []string, flags ...string) up.Changes {
	t.Helper()
	before := m.pids()
	m.writeSettings(t, settings)
	changes := m.change(t, append([]string{"--reload"}, flags...)...)
	named := slices.DeleteFunc(slices.Sorted(slices.Values(changes.Restarted)), func(part string) bool { return before[part] == "" })
	if got := m.replacedSince(before); !slices.Equal(got, want) || !slices.Equal(named, want) {
		t.Fatalf("%q %v: %v have new processes and the command says %+v, want %v", settings, flags, got, changes, want)
	}
	return changes
}

// busyAddress returns a TCP address that is in use until the test ends.
func busyAddress(t *testing.T) string {
	t.Helper()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = taken.Close() })
	return taken.Addr().String()
}

func TestReloadDisturbsOnlyThePartsConcerned(t *testing.T) {
	t.Parallel()
	m := newUpMachine(t)
	m.start(t, append([]string{"up"}, m.ports...)...)
	encoder := m.stream(t)
	viewer := testproc.Start(t, "viewer", m.watchAt(t, m.Relay))

	m.reload(t, "", nil)
	settings := "[fleet]\nprices_per_gb = { currency = 'USD', viewers = 0.08 }\n[hls]\nlog.level = 'debug'\n"
	if got := m.reload(t, settings, nil).Updated; !slices.Equal(got, []string{"fleet", "hls"}) {
		t.Errorf("updated %v, want the fleet file and the HLS server", got)
	}
	settings += "[archive]\nlinger = '1h'\n"
	m.reload(t, settings, []string{"archive"})

	before := m.pids()
	m.writeSettings(t, settings+"lingre = '2h'\n")
	m.fails(t, 1, "up.toml:7:1: archive.lingre", "up", "--reload")
	taken := busyAddress(t)
	m.writeSettings(t, settings)
	m.fails(t, 1, "(RTMP) is in use", "up", "--reload", "--rtmp-port="+strings.TrimPrefix(taken, "127.0.0.1:"))
	if got := m.replacedSince(before); got != nil {
		t.Errorf("wrong settings have restarted %v", got)
	}
	m.writeSettings(t, settings+"internal.listen = '"+taken+"'\n")
	m.fails(t, 1, "address already in use\nThe earlier settings are in force again.", "up", "--reload")
	m.awaitHealthy(t)

	m.writeSettings(t, settings+"[control]\nhls_with_seats = true\n")
	m.Signal(syscall.SIGHUP)
	m.AwaitLog(t, "Reloaded. Restarted: control.")
	if !encoder.Running() || !viewer.Running() || strings.Contains(golden.Read(t, viewer.LogPath), "session ended") {
		t.Fatal("the encoder or the viewer was disturbed")
	}

	all := slices.Sorted(slices.Values(upParts))
	port := testproc.FreePort(t)
	m.reload(t, "", all, "--memory=900MiB", "--port="+port)
	if err := json.Unmarshal(testproc.Run(t, "show", m.command(t, "up", "--show", "--json")), &m.Summary); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(m.API, port) {
		t.Fatalf("the API is at %s, want the port %s", m.API, port)
	}
	m.stream(t)
	m.awaitFrames(t)
}

func TestFailedReloadKeepsAMovedStore(t *testing.T) {
	t.Parallel()
	m, postgres := newUpMachine(t), testpostgres.Start(t)
	m.start(t, append([]string{"up"}, m.ports...)...)
	m.writeSettings(t, "control.store = '"+postgres.Database()+"'\narchive.internal.listen = '"+busyAddress(t)+"'\n")
	m.fails(t, 1, "stays there, so keep its setting\nThe earlier settings are in force again.", "up", "--reload")
	m.writeSettings(t, "")
	m.fails(t, 1, "control.store_file\nThe service goes on unchanged", "up", "--reload")
	if _, _, err := m.api(m.OperatorKey).Fleet(t.Context()); err != nil {
		t.Error(err)
	}
	m.awaitHealthy(t)
}
