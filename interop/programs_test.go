package interop

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/ports"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func TestMain(m *testing.M) { runTests(m) }

// runTests is the TestMain of a package that starts programs.
func runTests(m *testing.M) {
	// The tests keep the machine busy, so relays admit everybody, except in the tests of admission.
	if err := os.Setenv("MOQ_ADMISSION", "false"); err != nil {
		panic(err)
	}
	m.Run()
	for _, f := range slices.Backward(exitHooks.list) {
		f()
	}
}

var exitHooks struct {
	sync.Mutex
	list []func()
}

// atExit calls f when all tests of the package have ended.
func atExit(f func()) {
	exitHooks.Lock()
	defer exitHooks.Unlock()
	exitHooks.list = append(exitHooks.list, f)
}

// sharedDir makes a temporary folder that stays until all tests of the package have ended.
func sharedDir() (string, error) {
	dir, err := os.MkdirTemp("", "moqmesh-test-")
	if err == nil {
		atExit(func() { os.RemoveAll(dir) })
	}
	return dir, err
}

// buildAll builds our programs once for a package, unless MOQMESH_PROGRAMS names a folder that has them, as with make.
var buildAll = sync.OnceValues(func() (string, error) {
	if dir := os.Getenv("MOQMESH_PROGRAMS"); dir != "" {
		return dir, nil
	}
	dir, err := sharedDir()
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

// ourProgram returns the path of one of our programs; for the name "", their folder.
func ourProgram(t *testing.T, name string) string {
	t.Helper()
	testtool.DependOnTree(t)
	dir, err := buildAll()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, name)
}

// buildCommit returns the source tree of an earlier commit, and the folder of the programs that match a pattern, built from it.
func buildCommit(t *testing.T, commit, pattern string) (source, bin string) {
	t.Helper()
	git := tool(t, "git")
	if err := exec.Command(git, "-C", testtool.Root(), "cat-file", "-e", commit).Run(); err != nil {
		testtool.Missing(t, "commit "+commit, "git fetch --unshallow")
	}
	source, bin = t.TempDir(), t.TempDir()
	run(t, "git", exec.Command(git, "clone", "--quiet", "--shared", "--no-checkout", testtool.Root(), source))
	run(t, "git", exec.Command(git, "-C", source, "checkout", "--quiet", commit))
	// One package at a time, since other tests run meanwhile. With -trimpath the build cache serves any folder.
	build := exec.CommandContext(t.Context(), "go", "build", "-p=1", "-pgo=off", "-trimpath", "-ldflags=-s -w", "-o", bin+"/", pattern)
	build.Dir, build.Env = source, append(os.Environ(), "GOWORK=off")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", commit, err, out)
	}
	return source, bin
}

// freeAddr returns a loopback address that is free for UDP and TCP, and stays free until the test ends, also while a
// program restarts. Systems give its port to no client, and a lock keeps it from the tests of other packages.
func freeAddr(t *testing.T) string {
	t.Helper()
	locks := filepath.Join(os.TempDir(), fmt.Sprint("moqmesh-test-ports-", os.Getuid()))
	if err := os.MkdirAll(locks, 0o700); err != nil {
		t.Fatal(err)
	}
	for range 1000 {
		addrs, err := ports.Free("127.0.0.1", 1)
		if err != nil {
			t.Fatal(err)
		}
		lock, err := os.Create(filepath.Join(locks, addrs[0]))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { lock.Close() })
		if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
			return addrs[0]
		} else if !errors.Is(err, syscall.EWOULDBLOCK) {
			t.Fatal(err)
		}
	}
	t.Fatal("other tests hold all free ports")
	return ""
}
