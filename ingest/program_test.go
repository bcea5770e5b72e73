package ingest

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/service"
)

func TestMainAnswers(t *testing.T) {
	for _, test := range []struct {
		args   string
		status int
		out    string
	}{
		{"--print-config ../configs/fleet/ingest.toml", 0, `rtmp = "[::]:1935"`},
		{"--man", 0, "moqmesh-ingest \\- takes broadcasts"},
		{"--completion bash", 0, "complete -o default -F _moqmesh_ingest moqmesh-ingest\n"},
		{"--complete --log-level w", 0, "warn\t"},
		{"--completion tcsh", 2, ""},
		{"", 1, ""},
	} {
		var out, stderr strings.Builder
		status := run(t.Context(), &service.Process{Args: strings.Fields(test.args), Stdout: &out, Stderr: &stderr})
		if status != test.status || !strings.Contains(out.String(), test.out) || (stderr.Len() > 0) != (status != 0) {
			t.Errorf("%q: status %d, want %d; printed %q, want %q in it; errors: %s", test.args, status, test.status, out.String(), test.out, stderr.String())
		}
	}
}

// TestSlips: the error names what was meant.
func TestSlips(t *testing.T) {
	for args, want := range map[string]string{
		"http://127.0.0.1:1/?jwt=secret --rtmp :1935": "--connect URL",
		"--connect http://127.0.0.1:1/ --rtmp 1936":   "--rtmp: want HOST:PORT, or :1936",
		"--connect http://127.0.0.1:1/ --srt srt://a": "--srt: want HOST:PORT, or :8890",
	} {
		var out strings.Builder
		status := run(t.Context(), &service.Process{Args: strings.Fields(args), Stdout: &out, Stderr: &out})
		if status != 1 || !strings.Contains(out.String(), want) || strings.Contains(out.String(), "secret") {
			t.Errorf("%s: status %d and %q, want 1 and %q", args, status, out.String(), want)
		}
	}
}

// TestStraySource: the URL of a camera that is not in its place gets the form of --pull, and is not shown.
func TestStraySource(t *testing.T) {
	for args, status := range map[string]int{
		"URL": 1, "d.hang=URL": 1, "--pull d.hang URL": 1, "--pull-on-demand d.hang= URL": 1, "srt://127.0.0.1:1?passphrase=hunter2": 1,
		"--pull a URL --pull b URL": 2, "--pull a = URL": 2, "URL ../configs/fleet/ingest.toml": 2, "../configs/fleet/ingest.toml --pull a URL": 2,
	} {
		var out strings.Builder
		words := strings.Fields("--connect http://127.0.0.1:1/ " + strings.ReplaceAll(args, "URL", "rtsp://u:hunter2@127.0.0.1:1/a"))
		got := run(t.Context(), &service.Process{Args: words, Stdout: &out, Stderr: &out})
		if text := out.String(); got != status || strings.Count(text, "--pull NAME=URL") != 1 || strings.Contains(text, "hunter2") || strings.Contains(text, "--connect") {
			t.Errorf("%s: status %d and %q, want %d and the form of --pull", args, got, text, status)
		}
	}
}
