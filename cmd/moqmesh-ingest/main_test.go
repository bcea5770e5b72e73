package main

import (
	"strings"
	"testing"
)

func TestMainAnswers(t *testing.T) {
	for _, test := range []struct {
		args   string
		status int
		out    string
	}{
		{"--print-config ../../configs/fleet/ingest.toml", 0, `rtmp = "[::]:1935"`},
		{"--man", 0, "moqmesh-ingest \\- takes broadcasts"},
		{"--completion bash", 0, "complete -o default -F _moqmesh_ingest moqmesh-ingest\n"},
		{"--complete --logging-level w", 0, "warn\t"},
		{"--completion tcsh", 2, ""},
		{"", 1, ""},
	} {
		var out, stderr strings.Builder
		status := run(t.Context(), strings.Fields(test.args), func(string) (string, bool) { return "", false }, &out, &stderr)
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
		status := run(t.Context(), strings.Fields(args), func(string) (string, bool) { return "", false }, &out, &out)
		if status != 1 || !strings.Contains(out.String(), want) || strings.Contains(out.String(), "secret") {
			t.Errorf("%s: status %d and %q, want 1 and %q", args, status, out.String(), want)
		}
	}
}
