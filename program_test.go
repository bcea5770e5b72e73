package moqmesh_test

import (
	"context"
	"errors"
	"fmt"
	"go/doc"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// outside makes a module of one source file that needs ours, and returns its folder.
func outside(t *testing.T, source string) (dir string) {
	t.Helper()
	t.Setenv("GOWORK", "off") // as others build
	dir = t.TempDir()
	path := strings.TrimSuffix(module, "/")
	root, err := filepath.Abs(".")
	if err != nil {
		t.Fatal(err)
	}
	mod := strings.Replace(golden.Read(t, "go.mod"), "module "+path, "module example.com/program", 1) +
		fmt.Sprintf("\nrequire %s v0.0.0\n\nreplace %s => %s\n", path, path, root)
	for name, text := range map[string]string{"go.mod": mod, "go.sum": golden.Read(t, "go.sum"), "main.go": golden.Read(t, source)} {
		write(t, filepath.Join(dir, name), text)
	}
	return dir
}

// TestPromisedProgram runs a program that was written for the first release.
func TestPromisedProgram(t *testing.T) {
	dir := outside(t, "testdata/compat/program/main.go")
	execute(t, dir, "go", "build", "-mod=mod", "-o", "program", ".")
	printsAsThen(t, "testdata/compat/program/output.txt", execute(t, dir, filepath.Join(dir, "program")))
}

// printsAsThen compares what a program prints with what it printed with the release that it was written for.
func printsAsThen(t *testing.T, file, now string) {
	t.Helper()
	if diff := cmp.Diff(strings.Split(golden.Read(t, file), "\n"), strings.Split(now, "\n")); diff != "" {
		t.Errorf("%s (-then +now):\n%s", file, diff)
	}
}

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// execute runs a program in a folder and returns what it prints.
func execute(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	defer stop()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

// An example can be copied into a program as it stands: it uses no helper of the tests.
func TestExamplesStandAlone(t *testing.T) {
	for _, r := range rows(t) {
		for _, dir := range r.packages {
			f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, "example_test.go"), nil, parser.ParseComments)
			if errors.Is(err, os.ErrNotExist) {
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			for _, e := range doc.Examples(f) {
				if e.Play == nil {
					t.Errorf("%s: Example%s is not a complete program", dir, e.Name)
				}
			}
		}
	}
}
