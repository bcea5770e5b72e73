package testtool

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

// TestDependOn runs "go test" in a module of its own. The result comes from the cache until a file changes that
// the test has named, but neither imports nor opens.
func TestDependOn(t *testing.T) {
	Slow(t)
	source, err := os.ReadFile("tree.go")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":             {Data: []byte("module example.com/a\ngo 1.26\n")},
		"cmd/a/main.go":      {Data: []byte("package main\n")},
		"data/input":         {},
		"data/other":         {},
		"tool/tree.go":       {Data: source},
		"tool/using_test.go": {Data: []byte("package testtool\nimport \"testing\"\nfunc TestA(t *testing.T) { DependOn(t, \"cmd\", \"data/input\") }\n")},
	}); err != nil {
		t.Fatal(err)
	}
	cached := func() bool {
		cmd := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "./tool")
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOWORK=off")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return strings.Contains(string(out), "(cached)")
	}
	if cached() || !cached() {
		t.Fatal("want the second run from the cache, and only that one")
	}
	for file, stays := range map[string]bool{"cmd/a/main.go": false, "data/input": false, "data/other": true} {
		if err := os.Chtimes(filepath.Join(dir, file), time.Time{}, time.Now().Add(-time.Hour)); err != nil {
			t.Fatal(err)
		}
		if got := cached(); got != stays {
			t.Errorf("after a change of %s the result is cached: %v, want %v", file, got, stays)
		}
	}
}

func TestGenerated(t *testing.T) {
	for folder, want := range map[string]bool{
		".quic": true, "bin": true, "test/js/node_modules": true, "interop/moqtail/target": true,
		"internal/target": false, "internal/bin": false, "interop": false,
	} {
		if got := Generated(folder); got != want {
			t.Errorf("Generated(%q) = %t, want %t", folder, got, want)
		}
	}
}
