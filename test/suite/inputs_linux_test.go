//go:build e2e

package main

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestCachedResultsAreNeverStale traces the quick tests with all their child processes. Go's cache has to know each file of
// the repository that they open, or it would go on reporting success after that file has changed.
func TestCachedResultsAreNeverStale(t *testing.T) {
	calls, err := mustFind(t, "quick").plan(allGoFiles(t), selection{})
	if err != nil || len(calls) != 1 {
		t.Fatalf("the calls of the quick tests: %v, %v", calls, err)
	}
	for folder, files := range undeclaredInputs(t, testtool.Root(), calls[0].packages) {
		t.Errorf("the tests in %s read %d files unknown to Go's cache, such as %s: name them in testtool.DependOn", folder, len(files), files[:min(5, len(files))])
	}
}

func TestUndeclaredInputsAreFound(t *testing.T) {
	root, files := t.TempDir(), fstest.MapFS{"go.mod": {Data: []byte("module m\n")}, "data/input": {}}
	const cat = `if exec.Command("cat", "../data/input").Run() != nil { t.Fail() }`
	for name, declarations := range map[string]string{
		"itself":   `func TestA(t *testing.T) { t.Chdir("../data"); os.ReadFile("input") }`,
		"declared": `func TestA(t *testing.T) { os.ReadDir("../data"); ` + cat + ` }`,
		"child":    `func TestA(t *testing.T) { ` + cat + ` }`,
		"early":    `var _, _ = os.ReadFile("../data/input"); func TestA(t *testing.T) {}`,
		"moved":    `func TestMain(m *testing.M) { os.Chdir("../data"); m.Run() }; func TestA(t *testing.T) { os.ReadFile("input") }`,
	} {
		files[name+"/a_test.go"] = &fstest.MapFile{Data: []byte(`package a; import ("os"; "os/exec"; "testing"); var _, _ = os.Args, exec.Command; ` + declarations)}
	}
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOWORK", "off")
	want := map[string][]string{"child": {"data/input"}, "early": {"data/input"}, "moved": {"data/input"}}
	if diff := cmp.Diff(want, undeclaredInputs(t, root, list("./..."))); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// tracer runs a test binary, and keeps the log from which Go's cache learns its inputs beside a trace of the files that were opened.
const tracer = `#!/bin/sh
out=$(mktemp -d "$(dirname "$0")/package.XXXXXX")
pwd -P | tr -d '\n' >"$out/folder"
exec strace --follow-forks --seccomp-bpf --decode-fds=path --successful-only --quiet=all --signal=none --trace=open,openat,openat2 \
	--output="$out/trace" "$@" -test.testlogfile="$out/log"
`

// undeclaredInputs runs the quick tests of some packages. It returns, by package, the files below root that they read without Go's knowledge.
func undeclaredInputs(t *testing.T, root string, packages []string) map[string][]string {
	t.Helper()
	testproc.Need(t, "strace")
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/tracer", []byte(tracer), 0o700); err != nil {
		t.Fatal(err)
	}
	root, err := filepath.EvalSymlinks(root) // as strace names files
	if err != nil {
		t.Fatal(err)
	}
	args := slices.Concat(list("test -vet=off -short -count=1 "+packagesAtOnce), []string{"-exec", dir + "/tracer"}, packages)
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir, cmd.Env = root, append(os.Environ(), cached.env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("go test: %v\n%s", err, out)
	}
	traced, err := filepath.Glob(dir + "/package.*")
	if err != nil || 2*len(traced) < len(packages) { // some have no tests
		t.Fatalf("%d of %d packages were traced: %v", len(traced), len(packages), err)
	}
	opened := regexp.MustCompile(`(?m) = \d+<` + regexp.QuoteMeta(root) + `/(.*)>$`)
	found := make(map[string][]string)
	for _, out := range traced {
		folder := golden.Read(t, out+"/folder")
		known, unknown := loggedInputs(folder, golden.Read(t, out+"/log")), make(map[string]bool)
		for _, m := range opened.FindAllStringSubmatch(golden.Read(t, out+"/trace"), -1) {
			file := filepath.Join(root, m[1])
			if known[file] == "" && known[filepath.Dir(file)] != "open" { // Go hashes the entries of a folder that was opened
				unknown[m[1]] = true
			}
		}
		if len(unknown) > 0 {
			found[strings.TrimPrefix(folder, root+"/")] = slices.Sorted(maps.Keys(unknown))
		}
	}
	return found
}

// loggedInputs reads a test's log as computeTestInputsID of cmd/go does. It returns "open" or "stat" for each file.
func loggedInputs(folder, log string) map[string]string {
	known := make(map[string]string)
	for line := range strings.Lines(log) {
		operation, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if !filepath.IsAbs(name) {
			name = filepath.Join(folder, name)
		}
		if resolved, err := filepath.EvalSymlinks(name); err == nil {
			name = resolved
		}
		switch {
		case operation == "chdir":
			folder = name
		case operation == "open", operation == "stat" && known[name] == "":
			known[name] = operation
		}
	}
	return known
}
