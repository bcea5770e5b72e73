package meter

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/service"
)

// runProgram runs the program and returns its status and what it wrote.
func runProgram(t *testing.T, args ...string) (status int, stdout, stderr string) {
	t.Helper()
	var out, err strings.Builder
	status = run(t.Context(), &service.Process{Args: args, Stdout: &out, Stderr: &err})
	return status, out.String(), err.String()
}

// Everything that is wrong is said at once, each fault with its flag or line.
func TestFaults(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "meter.toml")
	if err := os.WriteFile(file, []byte("api = [\"https://ak_secret@api.example/\"]\nnoed = \"a\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		args   []string
		status int
		want   string
	}{
		{nil, 1, "api.url: missing: want the URL of the control API\nnode: missing: without node, session_log.file and auth.scope_file there is nothing to do\n"},
		{[]string{"--nod=a"}, 2, "--nod: unknown flag; did you mean --node?"},
		{[]string{"--node=A!", "--api=ftp://x/", "--admin-url=relay:1", "--cpu-cores=-1"}, 1, `--api: want an http or https URL without user, query or fragment
api.key_file: missing: the API asks for its meter key
--node: found "A!", want a-z, 0-9 and -, at most 63 of them
--admin-url: want a URL such as http://127.0.0.1:4480
admin.key_file: missing: the admin port asks for its key
--cpu-cores: found -1, want a number of cores
`},
		{[]string{file, "--log=a"}, 1, file + ":2:1: noed: unknown key; did you mean node?"},
		{[]string{"--node=a", "--api=http://127.0.0.1/", "--key-file=" + dir + "/none", "--admin-url=http://127.0.0.1/", "--admin-key-file=" + file}, 1, "api.key_file: read "},
	} {
		status, _, stderr := runProgram(t, tc.args...)
		if status != tc.status || !strings.Contains(stderr, tc.want) || strings.Contains(stderr, "ak_secret") {
			t.Errorf("%q: status %d, said\n%s\nwant %d and\n%s", tc.args, status, stderr, tc.status, tc.want)
		}
	}
}

func TestAnswers(t *testing.T) {
	if status, out, _ := runProgram(t, "--version"); status != 0 || !strings.HasPrefix(out, "moqmesh-meter ") {
		t.Errorf("--version: %d %q", status, out)
	}
	status, out, _ := runProgram(t, "--help")
	for _, flag := range []string{"log", "api", "key-file", "relay-id", "node", "admin-url", "admin-key-file", "scope-file",
		"coordinator-file", "relay-pid-file", "cpu-cores", "mem-limit-mb", "once", "dry-run"} {
		if status != 0 || !strings.Contains(out, " --"+flag+"  ") {
			t.Errorf("--help (%d) does not tell of --%s", status, flag)
		}
	}
}

// The status of --once says whether the relay and the API answered.
func TestOnce(t *testing.T) {
	key := filepath.Join(t.TempDir(), "key")
	pid := key + ".pid" // this process plays the relay
	if err := errors.Join(os.WriteFile(key, []byte("0123456789abcdef"), 0o600), os.WriteFile(pid, fmt.Appendln(nil, os.Getpid()), 0o600)); err != nil {
		t.Fatal(err)
	}
	beats := 0
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			beats++
		}
		io.WriteString(w, `{"relay_id":"7","ack":1}`) // an API and a relay in one
	}))
	defer srv.Close()
	args := []string{"--node=a", "--api=" + srv.URL, "--key-file=" + key, "--admin-key-file=" + key}
	if status, out, _ := runProgram(t, append(args, "--dry-run", "--admin-url="+srv.URL)...); status != 0 || beats != 0 || !strings.Contains(out, `"relay_ok": true`) {
		t.Errorf("--dry-run: %d, %d beats, %s", status, beats, out)
	}
	full := append(args, "--dry-run", "--admin-url="+srv.URL, "--log="+key+".jsonl", "--relay-id=r", "--scope-file="+key+".scope", "--coordinator-file="+key+".routes",
		"--relay-pid-file="+pid, "--cpu-cores=4", "--mem-limit-mb=3072")
	if status, out, stderr := runProgram(t, full...); status != 0 || !regexp.MustCompile(`"cpu": 0.*\n *"mem": 0\.0`).MatchString(out) {
		t.Errorf("with everything that the guide names: %d, %s%s", status, out, stderr)
	}
	if status, _, stderr := runProgram(t, append(args, "--once", "--admin-url="+srv.URL)...); status != 0 || beats != 1 {
		t.Errorf("--once: %d, %d beats, %s", status, beats, stderr)
	}
	if status, _, stderr := runProgram(t, append(args, "--once", "--admin-url=http://127.0.0.1:1")...); status != 1 || !strings.Contains(stderr, "does not answer") {
		t.Errorf("--once without a relay: %d, %s", status, stderr)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // as a signal does
	if status := run(ctx, &service.Process{Args: append(args, "--admin-url="+srv.URL), Stdout: io.Discard, Stderr: io.Discard}); status != 0 {
		t.Errorf("after a signal to stop: status %d", status)
	}
}
