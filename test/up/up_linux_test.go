//go:build e2e

package up

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/up"
)

var upParts = []string{"control", "meter", "relay", "archive", "hls", "ingest"}

// upMachine is "moqmesh up" or "moqmesh join" on loopback.
type upMachine struct {
	*testproc.Process
	up.Summary
	dir, output string
	ports       []string // flags
	bin         string   // the folder of the "moqmesh" that commands run; "" = that of the built programs
}

func newUpMachine(t *testing.T) *upMachine {
	m := &upMachine{dir: filepath.Join(t.TempDir(), "my state")}
	for _, flag := range []string{"--port", "--rtmp-port", "--srt-port", "--whip-port"} {
		m.ports = append(m.ports, flag+"="+testproc.FreePort(t))
	}
	t.Cleanup(func() { m.awaitNoOrphans(t) })
	return m
}

func (m *upMachine) command(t *testing.T, args ...string) *exec.Cmd {
	program := filepath.Join(cmp.Or(m.bin, testproc.Program(t, "")), "moqmesh")
	return exec.Command(program, append(slices.Clip(args), "--state", m.dir)...)
}

func (m *upMachine) launch(t *testing.T, args ...string) {
	m.Process, m.output = testproc.ToFile(t, args[0], m.command(t, append(slices.Clip(args), "--json")...))
}

func (m *upMachine) start(t *testing.T, args ...string) {
	t.Helper()
	m.launch(t, args...)
	m.awaitSummary(t)
}

func (m *upMachine) awaitSummary(t *testing.T) {
	t.Helper()
	printed := func(context.Context) bool { return json.Unmarshal([]byte(golden.Read(t, m.output)), &m.Summary) == nil }
	if err := m.Await(t.Context(), 2*time.Minute, printed); err != nil {
		t.Fatal(err)
	}
}

func (m *upMachine) fails(t *testing.T, status int, text string, args ...string) {
	t.Helper()
	p := testproc.Start(t, args[0], m.command(t, args...))
	if err := p.Wait(testproc.Timeout); testproc.ExitCode(err) != status || !strings.Contains(golden.Read(t, p.LogPath), text) {
		t.Fatalf("%v, want the status %d and %q", err, status, text)
	}
}

func (m *upMachine) api(key string) *controlapi.Client {
	base, _ := url.Parse(m.API)
	return &controlapi.Client{Base: base, Key: key}
}

func (m *upMachine) killPart(t *testing.T, part string) {
	t.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(golden.Read(t, m.dir+"/run/"+part+".pid")))
	if err != nil || syscall.Kill(pid, syscall.SIGKILL) != nil {
		t.Fatalf("%s is not running: %v", part, err)
	}
	m.AwaitLog(t, "moqmesh-"+part+" starts again")
}

func (m *upMachine) awaitNoOrphans(t *testing.T) {
	t.Helper()
	testproc.Eventually(t, "all parts have stopped", func() error {
		all, _ := filepath.Glob("/proc/[0-9]*/cmdline")
		for _, name := range all {
			if line, _ := os.ReadFile(name); strings.Contains(string(line), m.dir+"/run/") {
				return fmt.Errorf("%q", line)
			}
		}
		return nil
	})
}

// awaitHealthy waits until every part says that it is ready.
func (m *upMachine) awaitHealthy(t *testing.T) {
	t.Helper()
	for _, part := range upParts {
		_, rest, _ := strings.Cut(golden.Read(t, m.dir+"/run/"+part+".toml"), "[internal]\nlisten = '")
		addr, _, _ := strings.Cut(rest, "'")
		awaitServed(t, "http://"+addr+"/ready")
	}
}

func awaitServed(t *testing.T, address string) {
	t.Helper()
	testproc.Eventually(t, address+" is served", func() error {
		if !launch.Serves(address)(t.Context()) {
			return errors.New("it is not")
		}
		return nil
	})
}

func (m *upMachine) stream(t *testing.T) *testproc.Process {
	p := testproc.Start(t, "ffmpeg", testmedia.Encoder(t, "600", "-f", "flv", m.Ingest.RTMP))
	awaitServed(t, m.HLS)
	return p
}

// watchAt reads the first stream from a relay, with the token of the printed link.
func (m *upMachine) watchAt(t *testing.T, relay string, args ...string) *exec.Cmd {
	_, jwt, _ := strings.Cut(m.Watch, "#token=")
	scope := "tn_" + strings.Split(m.AccountKey, "_")[1]
	return exec.Command(testproc.Program(t, "moqmesh"), append([]string{"subscribe", relay + scope, "--tls-insecure", "--jwt", jwt, "--name", "live", "--track", "video", "--json"}, args...)...)
}

// awaitFrames waits until a viewer gets frames over QUIC. A playlist outlasts a restart, so after one [upMachine.stream] can return
// before its encoder has sent any.
func (m *upMachine) awaitFrames(t *testing.T) {
	t.Helper()
	testproc.Eventually(t, "frames over QUIC", func() error {
		if out, err := m.watchAt(t, m.Relay, "--count", "10", "--timeout", "10s").CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

// clipFrames returns the number of frames in the first recording.
func (m *upMachine) clipFrames(t *testing.T) (int, error) {
	api := m.api(m.AccountKey)
	all, err := api.Recordings(t.Context(), "", m.Stream)
	if len(all) == 0 {
		return 0, fmt.Errorf("no recording: %w", err)
	}
	var clip struct{ URL string }
	if _, err := api.Change(t.Context(), "POST", "/v1/recordings/"+all[0].ID+"/clip", controlapi.Fields{}, &clip); err != nil {
		return 0, err
	}
	res, err := http.Get(clip.URL)
	if err != nil {
		return 0, err
	}
	content, err := io.ReadAll(res.Body)
	file := filepath.Join(t.TempDir(), "clip.mp4")
	if err := errors.Join(err, res.Body.Close(), os.WriteFile(file, content, 0o600)); err != nil {
		return 0, err
	}
	info, err := testmedia.Probe(t, file)
	return info.Packets["video"], err
}

func (m *upMachine) awaitClip(t *testing.T, atLeast int) (frames int) {
	t.Helper()
	testproc.Eventually(t, "a clip", func() (err error) {
		if frames, err = m.clipFrames(t); err == nil && frames < atLeast {
			err = fmt.Errorf("%d frames, want %d", frames, atLeast)
		}
		return err
	})
	return frames
}

func (m *upMachine) awaitViewerSessions(t *testing.T, want int64) {
	t.Helper()
	testproc.Eventually(t, "the usage has the viewers", func() error {
		v, doc, err := m.api(m.AccountKey).Usage(t.Context(), url.Values{"from": {time.Now().Add(-24 * time.Hour).Format(time.RFC3339)}})
		for _, u := range v.Usage {
			if u.Kind == "viewer" && u.Sessions >= want && u.SentBytes > 0 {
				return nil
			}
		}
		return fmt.Errorf("%s: %w", doc, err)
	})
}

func TestUpSurvivesKills(t *testing.T) {
	t.Parallel()
	m := newUpMachine(t)
	m.start(t, append([]string{"up"}, m.ports...)...)
	first := m.Summary
	m.fails(t, 1, "already running", "up")
	newUpMachine(t).fails(t, 1, "(web) is in use", append([]string{"up"}, m.ports...)...)

	encoder := m.stream(t)
	testproc.Run(t, "over a WebSocket", m.watchAt(t, strings.Replace(m.API, "http", "ws", 1), "--count", "10"))
	_, broadcast, _ := strings.Cut(m.HLS, "/tn_")
	for _, path := range []string{"hls/tn_" + broadcast, "archive/clip/tn_" + filepath.Dir(broadcast), "announced", "operator", "v1/streams", "metrics", "hls/metrics"} {
		if launch.Serves(m.API + path)(t.Context()) {
			t.Errorf("/%s is open without a key", path)
		}
	}
	frames := m.awaitClip(t, 10)
	m.awaitViewerSessions(t, 1)
	m.awaitClip(t, frames+30) // the last two seconds may be lost
	for _, part := range upParts {
		m.killPart(t, part)
	}
	m.awaitHealthy(t)
	encoder.Stop()
	encoder = m.stream(t) // the front reaches the new HLS server, and the new relay
	testproc.Run(t, "over a WebSocket again", m.watchAt(t, strings.Replace(m.API, "http", "ws", 1), "--count", "10"))
	encoder.Stop()
	logs := []string{m.LogPath}
	m.Signal(syscall.SIGKILL)
	<-m.Exited

	m.start(t, "up") // while the old parts are stopping, and without the flags
	if m.Ingest != first.Ingest || m.OperatorKey != first.OperatorKey || m.AccountKey != first.AccountKey {
		t.Errorf("before the restart %+v, and after it %+v", first, m.Summary)
	}
	if log := golden.Read(t, m.LogPath); strings.Contains(log, "ended abruptly") {
		t.Errorf("the parts did not shut down in order:\n%s", log)
	}
	m.Watch = first.Watch
	m.stream(t)
	m.awaitFrames(t)
	m.awaitClip(t, frames)
	m.awaitViewerSessions(t, 2)
	testproc.Run(t, "two seats", m.command(t, "stream", "change", "live", "--seats", "2", "--public"))
	if _, err := m.api("").Post(t.Context(), "/v1/play/"+m.Stream+"/admit", []byte("{}"), time.Minute); err != nil {
		t.Errorf("the links of two starts have taken both seats: %v", err)
	}
	testproc.Terminate(t, m.Process)
	files, _ := filepath.Glob(m.dir + "/logs/*")
	for _, log := range append(logs, files...) {
		for _, secret := range []string{m.OperatorKey, m.AccountKey, filepath.Base(m.Ingest.RTMP), "eyJ"} {
			if strings.Contains(golden.Read(t, log), secret) {
				t.Errorf("%s has a secret that begins with %.3s", log, secret)
			}
		}
	}
}

// The first start is killed when a file appears, or in the long form some milliseconds later.
func TestUpKilledDuringItsFirstStart(t *testing.T) {
	t.Parallel()
	rounds := 1
	if testtool.Long {
		rounds = 30
	}
	for round := range rounds {
		t.Run(fmt.Sprint(round), func(t *testing.T) {
			m := newUpMachine(t)
			args := append([]string{"up"}, m.ports...)
			for _, file := range []string{"state.json", "control.db", "run/meter.pid"}[round%2:] {
				m.launch(t, args...)
				if err := m.Await(t.Context(), time.Minute, launch.FileExists(m.dir+"/"+file)); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Duration(round) * 3 * time.Millisecond)
				m.Signal(syscall.SIGKILL)
				<-m.Exited
				m.awaitNoOrphans(t)
			}
			m.start(t, args...)
			accounts, _ := m.api(m.OperatorKey).Accounts(t.Context())
			streams, err := m.api(m.AccountKey).Streams(t.Context(), "")
			if len(accounts) != 1 || len(streams) != 1 {
				t.Errorf("%d accounts and %d streams, want one of each: %v", len(accounts), len(streams), err)
			}
			if _, err := m.api(filepath.Base(m.Ingest.RTMP)).Post(t.Context(), "/v1/tokens/ingest", []byte("{}"), time.Minute); err != nil {
				t.Errorf("the stream key: %v", err)
			}
		})
	}
}

func TestJoinOnLoopback(t *testing.T) {
	t.Parallel()
	server, member := newUpMachine(t), newUpMachine(t)
	server.start(t, append([]string{"up"}, server.ports...)...)
	invite := func() []string {
		line := testproc.Run(t, "invite", server.command(t, "fleet", "invite", "--region", "west"))
		return append(strings.Fields(string(line))[1:], member.ports[0])
	}
	join := invite()
	member.start(t, join...)
	late := newUpMachine(t)
	late.fails(t, 3, "wrong, used or expired", append(slices.Clip(join), late.ports[0])...)

	// The member restarts while the API is down.
	testproc.Terminate(t, member.Process)
	testproc.Terminate(t, server.Process)
	member.start(t, join...)
	server.start(t, "up")
	server.stream(t)
	testproc.Run(t, "at the member", server.watchAt(t, member.Relay, "--count", "10"))
	server.awaitViewerSessions(t, 1)

	testproc.Run(t, "what-if", server.command(t, "what-if", server.dir+"/run/fleet.json", "--lose-region", "west"))

	// A member that does not stop by itself loses its links all the same.
	signed := strings.TrimSpace(golden.Read(t, member.dir+"/run/cluster.jwt"))
	link, frames := testproc.ToFile(t, "link", server.watchAt(t, server.Relay, "--jwt", signed))
	testproc.Eventually(t, "the member's token reads the stream", func() error {
		return json.NewDecoder(strings.NewReader(golden.Read(t, frames))).Decode(new(any))
	})
	_, seen := testproc.ToFile(t, "viewer", server.watchAt(t, member.Relay))
	testproc.Eventually(t, "a viewer stays at the member", func() error {
		return json.NewDecoder(strings.NewReader(golden.Read(t, seen))).Decode(new(any))
	})
	testproc.Run(t, "remove", server.command(t, "fleet", "remove", member.Node))
	for _, p := range []*testproc.Process{link, member.Process, nil} {
		if p == nil {
			p = testproc.Start(t, "new link", server.watchAt(t, server.Relay, "--jwt", signed))
		}
		if err := p.Wait(testproc.Timeout); testproc.ExitCode(err) != 3 {
			t.Errorf("%s after the removal: %v, want the status 3", p.Name, err)
		}
	}
	server.awaitViewerSessions(t, 2) // the second has ended with the member
	member.fails(t, 3, "was removed", "up")
	member.fails(t, 3, "wrong, used or expired", join...)
	member.start(t, invite()...)
	testproc.Run(t, "after joining again", server.watchAt(t, member.Relay, "--count", "10"))
}
