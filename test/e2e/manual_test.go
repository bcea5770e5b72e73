//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// example is a fenced block of a document: its language, the word behind that, and its text.
type example struct{ language, name, text string }

func examples(doc string) []example {
	var all []example
	for _, m := range regexp.MustCompile("(?ms)^```(\\w+) ?(.*?)\n(.*?)^```$").FindAllStringSubmatch(doc, -1) {
		all = append(all, example{m[1], m[2], m[3]})
	}
	return all
}

// matches compares an output with what a document shows, where … stands for anything within a line.
func matches(shown, got string) bool {
	pattern := strings.ReplaceAll(regexp.QuoteMeta(shown), "…", ".*")
	return regexp.MustCompile("^" + pattern + "$").MatchString(got)
}

// TestManual runs the examples of each page in order, in one shell, as somebody does who follows it.
func TestManual(t *testing.T) {
	t.Parallel()
	for page, tools := range map[string][]string{"start/getting-started.md": {"curl"}, "tasks/tokens.md": nil, "tasks/media.md": {"ffmpeg", "ffprobe", "timeout"}, "tasks/recording.md": {"ffmpeg", "ffprobe"}} {
		t.Run(page, func(t *testing.T) {
			testproc.Need(t, append(tools, "bash")...)
			followPage(t, golden.Read(t, testtool.Root("docs", page)))
		})
	}
}

func followPage(t *testing.T, text string) {
	bin, dir := testproc.Program(t, ""), t.TempDir()
	ports := map[string]string{}
	text = regexp.MustCompile(`:4\d{3}\b`).ReplaceAllStringFunc(text, func(port string) string {
		if ports[port] == "" {
			ports[port] = ":" + testproc.FreePort(t)
		}
		return ports[port]
	})

	const mark = "=== next"
	var script, shown strings.Builder
	for _, e := range examples(text) {
		switch e.language {
		case "toml":
			if err := os.WriteFile(filepath.Join(dir, e.name), []byte(e.text), 0o600); err != nil {
				t.Fatal(err)
			}
		case "sh":
			fmt.Fprintf(&script, "%secho %q\n", e.text, mark)
		case "text":
			fmt.Fprintf(&shown, "%s%s\n", e.text, mark)
		}
	}
	if shown.Len() == 0 {
		t.Fatal("the page has no examples")
	}
	got := runScript(t, dir, bin, script.String())
	gotParts, wantParts := strings.Split(got, mark+"\n"), strings.Split(shown.String(), mark+"\n")
	for i, want := range wantParts {
		if i >= len(gotParts) {
			t.Fatalf("the examples end before printing\n%s", want)
		}
		if !matches(want, gotParts[i]) {
			t.Errorf("the example prints\n%s\nthe page shows\n%s", gotParts[i], want)
		}
	}
}

// runScript returns what a script prints. What it leaves running ends with it.
func runScript(t *testing.T, dir, bin, script string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testproc.Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.WaitDelay = time.Second // the output pipes are shared with what was left running
	err := cmd.Run()
	syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	if err != nil && err != exec.ErrWaitDelay {
		logs, _ := filepath.Glob(filepath.Join(dir, "*.log"))
		for _, name := range logs {
			log, _ := os.ReadFile(name)
			t.Logf("%s:\n%s", filepath.Base(name), log)
		}
		t.Fatalf("%v\n%s\n%s", err, stdout.Bytes(), stderr.Bytes())
	}
	return stdout.String()
}
