package testproc

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// buildAll builds our programs once for a package, unless MOQMESH_PROGRAMS names a folder that has them, as with make.
var buildAll = sync.OnceValues(func() (string, error) {
	if dir := os.Getenv("MOQMESH_PROGRAMS"); dir != "" {
		return dir, nil
	}
	dir, err := SharedDir()
	if err != nil {
		return "", err
	}
	build := exec.Command("go", "build", "-pgo=off", "-o", dir+"/", "./cmd/...")
	build.Dir = testtool.Root()
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build our programs: %w\n%s", err, out)
	}
	return dir, nil
})

// Program returns the path of one of our programs; for the name "", their folder.
func Program(t *testing.T, name string) string {
	t.Helper()
	testtool.Slow(t)
	testtool.DependOn(t, ".")
	dir, err := buildAll()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, name)
}

// NeedCommit ends the test unless the clone has a commit.
func NeedCommit(t *testing.T, commit string) {
	t.Helper()
	if err := exec.Command(Tool(t, "git"), "-C", testtool.Root(), "cat-file", "-e", commit).Run(); err != nil {
		testtool.Missing(t, "commit "+commit, "git fetch --unshallow")
	}
}

// BuildCommit returns the source tree of an earlier commit, and the folder of the programs that match a pattern, built from it.
func BuildCommit(t *testing.T, commit, pattern string) (source, bin string) {
	t.Helper()
	git := Tool(t, "git")
	NeedCommit(t, commit)
	source, bin = t.TempDir(), t.TempDir()
	Run(t, "git", exec.Command(git, "clone", "--quiet", "--shared", "--no-checkout", testtool.Root(), source))
	Run(t, "git", exec.Command(git, "-C", source, "checkout", "--quiet", commit))
	// One package at a time, since other tests run meanwhile. With -trimpath the build cache serves any folder.
	build := exec.CommandContext(t.Context(), "go", "build", "-p=1", "-pgo=off", "-trimpath", "-ldflags=-s -w", "-o", bin+"/", pattern)
	build.Dir, build.Env = source, append(os.Environ(), "GOWORK=off")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", commit, err, out)
	}
	return source, bin
}
