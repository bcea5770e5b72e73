package main

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/archive"
	"github.com/moqmesh/moqmesh/internal/archive/conf"
	"github.com/moqmesh/moqmesh/internal/test/golden"
)

func TestExitStatus(t *testing.T) {
	const connect = "--connect https://127.0.0.1:1/"
	usual := connect + " --folder " + t.TempDir()
	for args, want := range map[string]struct {
		status int
		says   string
	}{
		"--help":                                {0, "--retention-age"},
		"--retention-agee 1h":                   {2, "--retention-age"},
		connect:                                 {1, "folder"},
		usual + " --connect-token-file none":    {1, "connect.token_file"},
		connect + " --folder /dev/null/archive": {1, "not a directory"},
	} {
		var out bytes.Buffer
		if status := run(t.Context(), strings.Fields(args), nil, &out, &out); status != want.status || !strings.Contains(out.String(), want.says) {
			t.Errorf("%s: status %d, want %d and %q:\n%s", args, status, want.status, want.says, &out)
		}
	}
}

// TestDocuments checks the manual's tables, and the Helm chart's list of settings, against the code.
func TestDocuments(t *testing.T) {
	golden.Settings(t, conf.Schema().Keys(), "../../docs/recording.md", "../../deploy/helm/moqmesh/settings/archive.txt")
	var table strings.Builder
	table.WriteString("| series | labels | meaning |\n|---|---|---|\n")
	for _, m := range archive.Metrics {
		fmt.Fprintf(&table, "| `%s` | %s | %s |\n", m.Name, strings.Join(m.Labels, ", "), m.Help)
	}
	golden.Table(t, "../../docs/recording.md", "metrics", table.String())
}
