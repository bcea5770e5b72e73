//go:build interop

package interop

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestLoadGenerator sends a stream through the relay with moq-load: each version of both protocols over raw
// QUIC, and some over WebTransport and WebSocket.
//
// Tests with moq-load are not parallel to other tests: they demand every group of a live stream, and on a machine that
// is overloaded some go missing.
func TestLoadGenerator(t *testing.T) {
	r := testrelay.Start(t, testrelay.Config{})
	run, wait := testproc.SideBySide(t, 4)
	defer wait()
	for _, v := range testrelay.LiteVersions(1, 6) {
		run("quic/"+v, func(t *testing.T) { loadCell(t, r.Offering(t, v), "moqt", v) })
	}
	for _, v := range testrelay.Drafts(14, 22) {
		run("quic/"+v, func(t *testing.T) {
			if v != "moq-transport-22" { // TestDrafts has the same library in every draft
				testtool.LongOnly(t)
			}
			loadCell(t, r, "moqt", v)
		})
	}
	for _, v := range []string{"moq-lite-06", "moq-lite-03"} {
		run("webtransport/"+v, func(t *testing.T) { loadCell(t, r.Offering(t, v), "https", v) })
	}
	run("websocket/moq-lite-05", func(t *testing.T) { loadCell(t, r, "ws", "moq-lite-05") })
}

const (
	loadViewers   = 3
	loadRate      = 100  // frames a second
	loadFrameSize = 1000 // bytes
	loadGroup     = 21   // frames
	loadGroups    = 10   // that each viewer has to get
)

// loadCell runs one publisher and a few viewers and demands that nothing was lost.
func loadCell(t *testing.T, r *testrelay.Relay, scheme, version string) {
	g := generator{relay: r, scheme: scheme, version: version}
	name := testproc.Unique("load")
	g.publish(t, name, loadRate)
	r.AwaitAnnounced(t, name)
	g.watch(t, name, loadViewers).expectAll(t, loadViewers, loadGroups)
}

// generator is moq-load, as it speaks with a relay. Its viewers subscribe again when a subscription
// ends, and do not count what they missed meanwhile.
type generator struct {
	relay   *testrelay.Relay
	scheme  string
	version string // nothing = the newest that both have
}

// newGenerator speaks with the relay over raw QUIC, in the newest version that both have.
func newGenerator(r *testrelay.Relay) generator { return generator{relay: r, scheme: "moqt"} }

func (g generator) start(t *testing.T, role, name string, args ...string) *testproc.Process {
	t.Helper()
	all := []string{
		"--client-connect", g.relay.URL(g.scheme), "--client-tls-disable-verify", "--name", name,
		"--startup", "200ms", "--report", "500ms",
	}
	if g.version != "" {
		all = append(all, "--client-version", g.version)
	}
	return testproc.Start(t, role, exec.Command(testproc.Peer(t, "moq-load"), append(all, args...)...))
}

// publish publishes one broadcast below the name, with so many frames a second, until the test ends.
func (g generator) publish(t *testing.T, name string, rate int) {
	t.Helper()
	g.start(t, "publisher", name, "--broadcasts", "1", "--subscribe", "0", "--fps", strconv.Itoa(rate),
		"--frame-size", strconv.Itoa(loadFrameSize), "--group-size", strconv.Itoa(loadGroup-1))
}

// crowd is many viewers in one process.
type crowd struct {
	process *testproc.Process
	output  string
}

// watch has viewers take the broadcast below the name, until the test ends. They are patient, so
// that what they lose was lost by the relay, and not by a busy machine.
func (g generator) watch(t *testing.T, name string, viewers int) crowd {
	t.Helper()
	output := filepath.Join(t.TempDir(), "viewers.jsonl")
	return crowd{output: output, process: g.start(t, "viewers", name, "--connections", strconv.Itoa(viewers),
		"--broadcasts", "0", "--subscribe", "1", "--max-age", "20s", "--output", output)}
}

// loadLine is a report of moq-load: totals since its start, but for the latency.
type loadLine struct {
	Subscriptions  int `json:"subscriptions"`
	FramesReceived int `json:"frames_recv"`
	BytesReceived  int `json:"bytes_recv"`
	GroupsExpected int `json:"groups_expected"`
	GroupsPresent  int `json:"groups_present"`
	FramesLost     int `json:"frames_lost"`
	SessionsLost   int `json:"sessions_lost"`
	Latency        *struct {
		P50 float64 `json:"p50"`
		P99 float64 `json:"p99"`
	} `json:"latency_ms"` // of frames since the last line; nil = none came
}

// await waits until all viewers have subscribed and have got so many groups together, each
// of those that they should have.
func (c crowd) await(t *testing.T, viewers, groups int) (got loadLine) {
	t.Helper()
	testproc.Eventually(t, "everything at all viewers", func() error {
		got = c.last(t)
		if got.Subscriptions != viewers || got.GroupsPresent < groups || groups > 0 && got.GroupsPresent != got.GroupsExpected {
			return fmt.Errorf("%w: %+v", testproc.ErrNotYet, got)
		}
		return nil
	})
	return got
}

// expectAll waits until each viewer has had so many groups, whichever time that takes on this
// machine, and ends them. All groups have to be there, with all their frames.
func (c crowd) expectAll(t *testing.T, viewers, groups int) {
	t.Helper()
	got := c.await(t, viewers, viewers*groups)
	if got.FramesLost > 0 || got.SessionsLost > 0 || got.Latency == nil ||
		got.FramesReceived < got.GroupsPresent*loadGroup || got.BytesReceived != got.FramesReceived*loadFrameSize {
		t.Errorf("something was lost: %+v", got)
	} else {
		t.Logf("latency: p50 %.1f ms, p99 %.1f ms", got.Latency.P50, got.Latency.P99)
	}
	c.expectQuiet(t) // before they are ended, which they put in the same words
	c.process.Signal(syscall.SIGINT)
	c.process.Succeed(t)
}

// expectQuiet demands that the viewers could read all that they got, on their first subscription:
// they would subscribe again, and not count what they missed meanwhile.
func (c crowd) expectQuiet(t *testing.T) {
	t.Helper()
	log, err := os.ReadFile(c.process.LogPath)
	if err != nil {
		t.Fatal(err)
	}
	for _, complaint := range []string{"dropping stream", "subscription ended", "cannot subscribe"} {
		if n := bytes.Count(log, []byte(complaint)); n > 0 {
			t.Errorf("viewers say %q %d times", complaint, n)
		}
	}
}

// last is the last report, with as many subscriptions as there were: at the end some may have
// left already. Zero: there is none yet.
func (c crowd) last(t *testing.T) (line loadLine) {
	t.Helper()
	b, err := os.ReadFile(c.output)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	most := 0
	for text := range bytes.Lines(b[:bytes.LastIndexByte(b, '\n')+1]) {
		line = loadLine{}
		if err := json.Unmarshal(text, &line); err != nil {
			t.Fatalf("line of moq-load %q: %v", text, err)
		}
		most = max(most, line.Subscriptions)
	}
	line.Subscriptions = most
	return line
}
