//go:build e2e

package compat

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

const module = "github.com/moqmesh/moqmesh/"

// outside makes a module of one source file that needs ours, and returns its folder.
func outside(t *testing.T, source string) (dir string) {
	t.Helper()
	t.Setenv("GOWORK", "off") // as others build
	dir = t.TempDir()
	path := strings.TrimSuffix(module, "/")
	root := testtool.Root()
	testtool.DependOnTree(t)
	mod := strings.Replace(golden.Read(t, testtool.Root("go.mod")), "module "+path, "module example.com/program", 1) +
		fmt.Sprintf("\nrequire %s v0.0.0\n\nreplace %s => %s\n", path, path, root)
	for name, text := range map[string]string{"go.mod": mod, "go.sum": golden.Read(t, testtool.Root("go.sum")), "main.go": golden.Read(t, source)} {
		write(t, filepath.Join(dir, name), text)
	}
	return dir
}

// TestPromisedProgram runs a program that was written for the first release.
func TestPromisedProgram(t *testing.T) {
	dir := outside(t, testtool.Root("testdata/compat/program/main.go"))
	execute(t, dir, "go", "build", "-mod=mod", "-o", "program", ".")
	printsAsThen(t, testtool.Root("testdata/compat/program/output.txt"), execute(t, dir, filepath.Join(dir, "program")))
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
	ctx, stop := context.WithTimeout(t.Context(), 15*time.Minute) // it may compile with an empty cache
	defer stop()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}
