//go:build e2e

package up

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// installation is a folder of programs, which a test replaces as a package manager does.
type installation string

func install(t *testing.T) installation {
	in := installation(t.TempDir())
	for _, part := range append([]string{"transcode"}, upParts...) {
		in.put(t, "moqmesh-"+part, "")
	}
	return in
}

// put deletes a program, and puts the real one in its place, or else a script.
func (in installation) put(t *testing.T, name, script string) {
	t.Helper()
	path, built := filepath.Join(string(in), name), testproc.Program(t, name)
	_ = os.Remove(path) // there may be none yet
	var err error
	if script == "" {
		err = os.Symlink(built, path)
	} else { // not written by this process, whose other children could hold it open: that makes it busy
		err = exec.Command("sh", "-c", `printf %s "$1" >"$0" && chmod +x "$0"`, path, "#!/bin/sh\n"+script+"\n").Run()
	}
	if err != nil {
		t.Fatal(err)
	}
}

// copyPrograms returns a folder with other files of the programs, as an earlier installation has.
func copyPrograms(t *testing.T) string {
	dir, files := t.TempDir(), []string{testproc.Program(t, "moqmesh")}
	for _, part := range append([]string{"transcode"}, upParts...) {
		files = append(files, testproc.Program(t, "moqmesh-"+part))
	}
	testproc.Run(t, "cp", exec.Command("cp", append(files, dir)...))
	return dir
}

// wantProgramsIn demands that the service and all its parts run the files in a folder.
func (m *upMachine) wantProgramsIn(t *testing.T, dir string) {
	t.Helper()
	pids := map[string]string{"moqmesh": strconv.Itoa(m.PID())}
	for _, part := range append([]string{"transcode"}, upParts...) {
		pids["moqmesh-"+part] = strings.TrimSpace(golden.Read(t, m.dir+"/run/"+part+".pid"))
	}
	for name, pid := range pids {
		running, _ := os.Stat("/proc/" + pid + "/exe")
		installed, _ := os.Stat(filepath.Join(dir, name))
		if !os.SameFile(running, installed) {
			t.Errorf("%s does not run the file in %s", name, dir)
		}
	}
}

func (m *upMachine) wantNoAlerts(t *testing.T) {
	t.Helper()
	fleet, _, err := m.api(m.OperatorKey).Fleet(t.Context())
	if err != nil || len(fleet.Alerts) > 0 {
		t.Errorf("alerts: %+v, %v", fleet.Alerts, err)
	}
}

const pagePlayer = `document.querySelector("moq-player")`

// TestUpgradeOnTheAir runs alone: the transcoder's ffmpeg has a low priority, and starves beside other servers.
func TestUpgradeOnTheAir(t *testing.T) {
	m, member := newUpMachine(t), newUpMachine(t)
	m.bin = copyPrograms(t)
	m.start(t, append([]string{"up"}, m.ports...)...)
	m.wantProgramsIn(t, m.bin)
	m.bin = ""
	invitation := testproc.Run(t, "invite", m.command(t, "fleet", "invite", "--region", "west"))
	member.start(t, append(strings.Fields(string(invitation))[1:], member.ports[0])...)
	s := m.startShow(t)
	s.watch(t, "the member", m.watchAt(t, member.Relay))
	page := testbrowser.Shared(t).OpenURL(t, "watch", m.Watch)
	page.Become(t, pagePlayer+`?.state === "live"`)
	page.Evaluate(t, `window.states = []; `+pagePlayer+`.addEventListener("state", ({ detail }) => states.push([detail.state, Date.now()]))`, nil)

	all := slices.Sorted(slices.Values(upParts))
	type step struct {
		name string
		do   func()
	}
	upgrade := step{"upgrade", func() {
		before := m.pids()
		if m.change(t, "--upgrade"); !slices.Equal(m.replacedSince(before), all) {
			t.Errorf("only %v have new processes", m.replacedSince(before))
		}
		m.wantProgramsIn(t, testproc.Program(t, ""))
	}}
	steps := []step{upgrade, {"reload", func() { m.reload(t, "[ingest]\nlimits.account_broadcasts = 7\n", []string{"ingest"}) }}}
	if testtool.Long {
		steps = append(steps, upgrade, upgrade, upgrade)
	}
	for _, step := range steps {
		s.awaitMedia(t)
		for _, viewer := range s.viewers {
			viewer.takeLongestPause()
		}
		connections := s.connections.counted()
		step.do()
		s.awaitReconnect(t, connections)
		page.Become(t, pagePlayer+`.state === "live"`)
		pauses := make(map[string]time.Duration)
		for name, viewer := range s.viewers {
			pauses[name] = viewer.takeLongestPause()
		}
		pauses["Chromium"] = pauseOnPage(t, page)
		if t.Failed() {
			return
		}
		for name, pause := range pauses {
			t.Logf("%s, %s: %v beyond the encoder's wait", step.name, name, (pause - encoderRetry).Round(10*time.Millisecond))
			if testtool.Long && pause > encoderRetry+2*time.Second {
				t.Errorf("%s, %s: a pause of %v", step.name, name, pause)
			}
		}
	}
	before := member.pids()
	if member.change(t, "--upgrade"); !slices.Equal(member.replacedSince(before), []string{"meter", "relay"}) {
		t.Errorf("at the member, only %v have new processes", member.replacedSince(before))
	}
	s.awaitMedia(t)
	if testtool.Long {
		member.reload(t, "[relay]\ncluster.max_hops = 9\n", []string{"meter", "relay"})
		s.awaitMedia(t)
	}

	m.wantNoAlerts(t)
	m.awaitViewerSessions(t, 4) // two viewers, before and after the upgrade
	m.awaitOneRecording(t, len(steps)+1)
	if log := golden.Read(t, m.LogPath); strings.Contains(log, "starts again") || strings.Contains(log, "ended abruptly") {
		t.Errorf("a part has ended by itself:\n%s", log)
	}
}

// pauseOnPage checks what the player has said since the last call, and returns the longest time for which it was not live.
func pauseOnPage(t *testing.T, page testbrowser.Page) (longest time.Duration) {
	t.Helper()
	var states [][2]any
	page.Evaluate(t, `states.splice(0)`, &states)
	var since float64
	for _, entry := range states {
		state, at := entry[0].(string), entry[1].(float64)
		if state == "ended" || state == "offline" {
			t.Errorf("the player has said %q: %v", state, states)
		}
		if state == "live" && since != 0 {
			longest, since = max(longest, time.Duration(at-since)*time.Millisecond), 0
		} else if state != "live" && since == 0 {
			since = at
		}
	}
	return longest
}

func TestFailedUpgradeLeavesTheServiceRunning(t *testing.T) {
	t.Parallel()
	m, programs := newUpMachine(t), install(t)
	bin := "--bin=" + string(programs)
	m.fails(t, 4, "the service is not running", "up", "--upgrade")
	m.start(t, append([]string{"up", bin}, m.ports...)...)
	before := m.pids()

	programs.put(t, "moqmesh-hls", "echo 'wrong architecture'; exit 126")
	m.fails(t, 1, "wrong architecture\nThe service goes on unchanged", "up", "--upgrade", bin)

	programs.put(t, "moqmesh-hls", `rm "$0"`) // it passes its trial, and the new "moqmesh up" then misses it
	m.fails(t, 1, "The service goes on with the earlier one", "up", "--upgrade", bin)
	m.awaitHealthy(t)
	if got := m.replacedSince(before); got != nil {
		t.Errorf("%v have new processes", got)
	}

	programs.put(t, "moqmesh-hls", `[ "$1" = --version ] || { echo 'no such setting'; exit 1; }`)
	m.fails(t, 1, "no such setting\nmoqmesh-hls goes on with its earlier program", "up", "--upgrade", bin)
	m.killPart(t, "hls")
	m.stream(t)
	testproc.Terminate(t, m.Process)
}

func TestUpgradeWithChangedAddresses(t *testing.T) {
	t.Parallel()
	m := newUpMachine(t)
	m.start(t, append([]string{"up"}, m.ports...)...)
	for _, key := range []string{"front.internal.listen", "hls.internal.listen"} {
		m.writeSettings(t, key+" = '"+busyAddress(t)+"'\n")
		m.fails(t, 1, "The earlier settings are in force again.", "up", "--upgrade")
	}
	m.writeSettings(t, "relay.internal.listen = '127.0.0.1:"+testproc.FreePort(t)+"'\n")
	m.change(t, "--upgrade")
	m.awaitHealthy(t)
}

// awaitOneRecording waits until the runs of the show are one timeline.
func (m *upMachine) awaitOneRecording(t *testing.T, runs int) {
	t.Helper()
	testproc.Eventually(t, "the show is one recording", func() error {
		var page apitypes.TimelinePage
		doc, err := m.api(m.AccountKey).Change(t.Context(), "GET", "/v1/timelines", nil, &page)
		if err == nil && (len(page.Timelines) != 1 || page.Timelines[0].Runs != runs) {
			err = fmt.Errorf("%s, want one of %d runs", doc, runs)
		}
		return err
	})
}
