package archive

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/server"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/test/golden"
)

func TestExitStatus(t *testing.T) {
	const connect = "--connect https://127.0.0.1:1/"
	usual := connect + " --folder " + t.TempDir()
	const recorded = "internal/store/testdata/format-1"
	damaged := t.TempDir()
	if err := errors.Join(os.CopyFS(damaged, os.DirFS(recorded)), os.RemoveAll(damaged+"/tn_a%2Fcam%2Ehang/first/video/0946684800")); err != nil {
		t.Fatal(err)
	}
	dry := "dry-run --retention-min-free 0 --folder " + recorded
	if err := os.WriteFile(filepath.Join(damaged, "archive.rules"), []byte(`{"accounts":{"tn":{"max_bytes":1}}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]struct {
		status int
		says   string
	}{
		"--help":                                {0, "--retention-age"},
		"--retention-agee 1h":                   {2, "--retention-age"},
		connect:                                 {1, "folder"},
		usual + " --connect-token-file none":    {1, "connect.token_file"},
		connect + " --folder /dev/null/archive": {1, "not a directory"},

		"-h":                           {0, "dry-run"},
		"verify":                       {1, "folder"},
		"verify --folder .":            {1, "no archive found"},
		"verify --folder " + recorded:  {0, "4 chunks"},
		"verify --folder " + damaged:   {1, "a chunk is missing"},
		"dry-run --folder " + damaged:  {1, "api.url is not set"},
		dry:                            {0, "0 would be deleted and 0 hidden"},
		dry + " --retention-age 1h":    {0, "hidden, and deleted in 24h"},
		dry + " --retention-bytes 500": {1, "less than one chunk"},
	} {
		var out bytes.Buffer
		if status := run(t.Context(), &service.Process{Args: strings.Fields(args), Stdout: &out, Stderr: &out}); status != want.status || !strings.Contains(out.String(), want.says) {
			t.Errorf("%s: status %d, want %d and %q:\n%s", args, status, want.status, want.says, &out)
		}
	}
}

// TestDocuments checks the manual's tables, and the Helm chart's list of settings, against the code.
func TestDocuments(t *testing.T) {
	golden.Settings(t, conf.Schema().Keys(), "../docs/reference/archive.md", "../deploy/helm/moqmesh/settings/archive.txt")
	var table strings.Builder
	table.WriteString("| series | labels | meaning |\n|---|---|---|\n")
	for _, m := range server.Metrics {
		fmt.Fprintf(&table, "| `%s` | %s | %s |\n", m.Name, strings.Join(m.Labels, ", "), m.Help)
	}
	golden.Table(t, "../docs/reference/archive.md", "metrics", table.String())
}
