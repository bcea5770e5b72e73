package web

import (
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestModules runs test/*.test.mjs in Node.
func TestModules(t *testing.T) {
	node := testtool.Node(t)
	testtool.DependOn(t, "web", "package.json", "moq/wire/qmux/testdata")
	for _, name := range []string{"SEED", "FUZZ_ROUNDS"} {
		os.Getenv(name) // so that Go's test cache knows what Node reads
	}
	if testing.Short() {
		t.Setenv("SEEDS", "2")     // random lines for adaptive bitrate, in place of 40
		t.Setenv("FUZZ_SEED", "1") // in place of one from the clock
	}
	files, err := filepath.Glob("test/*.test.mjs")
	if err != nil || len(files) == 0 {
		t.Fatalf("no tests: %v", err)
	}
	out, err := exec.CommandContext(t.Context(), node, append([]string{"--test"}, files...)...).CombinedOutput()
	if err != nil {
		t.Errorf("node --test: %v\n%s", err, out)
	}
}

var imports = regexp.MustCompile(`(?m)^(?:import|\}) .*from "(.+)";`)

// What a module imports is served with it.
func TestEveryImportIsEmbedded(t *testing.T) {
	seen := 0
	err := fs.WalkDir(Files, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".js" {
			return err
		}
		text, err := fs.ReadFile(Files, name)
		for _, m := range imports.FindAllSubmatch(text, -1) {
			seen++
			if _, err := fs.Stat(Files, path.Join(path.Dir(name), string(m[1]))); err != nil {
				t.Errorf("%s imports %s: %v", name, m[1], err)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if seen < 7 {
		t.Errorf("%d imports found", seen)
	}
}
