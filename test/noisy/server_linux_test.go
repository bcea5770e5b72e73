//go:build e2e

package noisy

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up"
)

const (
	mib       = 1 << 20
	memoryCap = 1024 * mib
)

// children are the parts that "moqmesh up" starts.
var children = []string{"relay", "ingest", "archive", "hls", "transcode", "control", "meter"}

// server is a running "moqmesh up".
type server struct {
	up.Summary
	process  *testproc.Process
	cgroup   *testproc.MemoryCap // nil = it has none
	pids     map[string]int      // by part
	internal map[string]string   // the addresses of the internal listeners, by part
	released bool                // it runs the programs of release 0.4.0

	mu    sync.Mutex
	peaks map[string]uint64 // resident bytes by part, and of "all" together
}

// startServer starts a server with further settings, and checks at the end of the test that it has stayed within the cap.
func startServer(t *testing.T, settings string) *server {
	front := testproc.FreeAddr(t)
	cmd, dir := upCommand(t, testproc.Program(t, ""), fmt.Sprintf("front.internal.listen = %q\n%s", front, settings))
	cgroup, capped := testproc.NewMemoryCap(t, memoryCap)
	if capped {
		cgroup.Confine(cmd)
	} else {
		cmd.Args = append(cmd.Args, "--memory=1GiB")
		t.Run("cgroup", func(t *testing.T) { // a skipped test shows in the report
			testtool.NotApplicable(t, "no cgroup can be created, so only the sum of the parts' resident memory is checked against the cap")
		})
	}
	s := launch(t, cmd, dir)
	s.internal["front"] = front
	if capped {
		s.cgroup = &cgroup
	}
	s.process.AwaitLog(t, "Memory budget: 1024 MiB")
	t.Cleanup(func() { s.expectWithinCap(t) })
	background(t, s.sampleMemory)
	return s
}

// upCommand returns "moqmesh up" from a folder of programs, and its state folder, which has the settings.
func upCommand(t *testing.T, programs, settings string) (cmd *exec.Cmd, dir string) {
	testproc.Tool(t, "ffmpeg") // the transcoder has to get its share too
	dir = t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "up.toml"), []byte(settings), 0o600))
	return exec.Command(filepath.Join(programs, "moqmesh"), "up", "--state", dir, "--json", "--srt-port=0", "--whip-port=0",
		"--port="+testproc.FreePort(t), "--rtmp-port="+testproc.FreePort(t)), dir
}

// launch runs a command of upCommand until the test ends.
func launch(t *testing.T, cmd *exec.Cmd, dir string) *server {
	s := &server{pids: make(map[string]int), internal: make(map[string]string), peaks: make(map[string]uint64)}
	var output string
	s.process, output = testproc.ToFile(t, "up", cmd)
	printed := func(context.Context) bool { return json.Unmarshal([]byte(golden.Read(t, output)), &s.Summary) == nil }
	must(t, s.process.Await(t.Context(), testproc.Timeout, printed))

	s.pids["front"] = s.process.PID()
	for _, part := range children {
		pid, err := strconv.Atoi(strings.TrimSpace(golden.Read(t, dir+"/run/"+part+".pid")))
		must(t, err)
		_, rest, _ := strings.Cut(golden.Read(t, dir+"/run/"+part+".toml"), "[internal]\nlisten = '")
		s.pids[part] = pid
		s.internal[part], _, _ = strings.Cut(rest, "'")
	}
	t.Cleanup(func() { testproc.Terminate(t, s.process) })
	return s
}

func (s *server) sampleMemory(ctx context.Context) {
	for range timing.Ticks(ctx, 250*time.Millisecond) {
		now := make(map[string]uint64)
		for part, pid := range s.pids {
			now[part] = resident(pid, part == "transcode")
			now["all"] += now[part]
		}
		s.mu.Lock()
		for part, bytes := range now {
			s.peaks[part] = max(s.peaks[part], bytes)
		}
		s.mu.Unlock()
	}
}

// resident returns the resident memory of a process, and optionally of its children. Those that have ended have none.
func resident(pid int, withChildren bool) uint64 {
	p, _ := proc.ReadProcess(pid)
	if !withChildren {
		return p.RSS
	}
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, list := range lists {
		content, _ := os.ReadFile(list)
		for field := range strings.FieldsSeq(string(content)) {
			child, _ := strconv.Atoi(field)
			p.RSS += resident(child, true)
		}
	}
	return p.RSS
}

func (s *server) expectWithinCap(t *testing.T) {
	var peaks []string
	for _, part := range slices.Sorted(maps.Keys(s.peaks)) {
		if p, err := proc.ReadProcess(s.pids[part]); err == nil {
			peaks = append(peaks, fmt.Sprintf("%s %d MiB, %.1f s", part, s.peaks[part]/mib, p.CPU.Seconds()))
		}
	}
	t.Logf("peak resident memory and CPU time: %s; together %d MiB", strings.Join(peaks, "; "), s.peaks["all"]/mib)
	if s.peaks["all"] > memoryCap {
		t.Errorf("the parts have taken %d MiB together", s.peaks["all"]/mib)
	}
	if log := golden.Read(t, s.process.LogPath); strings.Contains(log, "has ended (") || !s.process.Running() {
		t.Errorf("a part has ended:\n%s", log)
	}
	if s.cgroup != nil && s.cgroup.Kills() > 0 {
		t.Errorf("the kernel has killed %d processes at the cap", s.cgroup.Kills())
	}
}

func (s *server) api(key string) *controlapi.Client {
	base, _ := url.Parse(s.API) // the server has printed it
	return &controlapi.Client{Base: base, Key: key, Transport: new(http.Transport)}
}

// metric returns the sum of a part's series that begin with a prefix.
func (s *server) metric(t *testing.T, part, prefix string) (sum float64) {
	t.Helper()
	_, body, err := get(t.Context(), http.DefaultClient, "http://"+s.internal[part]+"/metrics")
	must(t, err)
	found := false
	for line := range strings.Lines(string(body)) {
		if strings.HasPrefix(line, prefix) {
			value, err := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndexByte(line, ' '):]), 64)
			must(t, err)
			sum, found = sum+value, true
		}
	}
	if !found {
		t.Fatalf("%s has no metric %s", part, prefix)
	}
	return sum
}

// shortages returns the alerts about shared limits so far.
func (s *server) shortages(t *testing.T) []fleet.Alert {
	t.Helper()
	overview, _, err := s.api(s.OperatorKey).Fleet(t.Context())
	must(t, err)
	return slices.DeleteFunc(overview.Alerts, func(a fleet.Alert) bool { return a.Type != apitypes.ShortageBegan })
}

// background runs a function until the test ends, and waits for it.
func background(t *testing.T, run func(context.Context)) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { run(t.Context()) })
}

func get(ctx context.Context, c *http.Client, address string) (status int, body []byte, err error) {
	res, err := open(ctx, c, address)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = res.Body.Close() }()
	body, err = io.ReadAll(res.Body)
	return res.StatusCode, body, err
}

func open(ctx context.Context, c *http.Client, address string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	return c.Do(req)
}

// getOK returns the body of a successful answer.
func getOK(ctx context.Context, c *http.Client, address string) ([]byte, error) {
	status, body, err := get(ctx, c, address)
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("%s: status %d: %s", filepath.Base(address), status, body)
	}
	return body, err
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
