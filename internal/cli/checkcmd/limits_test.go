package checkcmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/cli"
)

func TestCheckRefusesAbsurdRetention(t *testing.T) {
	for setting, want := range map[string]string{
		`bytes = 500`: "less than one chunk", `min_free = "50000TB"`: "at most 90% of the disk", `bytes = "500GB"`: "is valid",
		`age = "5s"`: "at least 1m", `min_free = "95%"`: "at most 90%",
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, "archive.toml")
		doc := fmt.Sprintf("folder = %q\nconnect.urls = ['https://127.0.0.1:1/']\nretention.%s\n", filepath.Join(dir, "new"), setting)
		if err := os.WriteFile(file, []byte(doc), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		if status := checkMain(t.Context(), []string{file}, cli.Streams{Out: &out, Err: &out}); !strings.Contains(out.String(), want) || (status == cli.ExitOK) != (want == "is valid") {
			t.Errorf("%s: status %d, want %q:\n%s", setting, status, want, &out)
		}
	}
}
