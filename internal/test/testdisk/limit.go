// Package testdisk makes the disk seem full to a test.
package testdisk

import (
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
	"testing"
)

// A write over the limit is to fail, not to end the process. This is not for Limit to say:
// within a bubble of testing/synctest signals cannot be touched.
func init() { signal.Ignore(syscall.SIGXFSZ) }

// Limit makes every file of the process end at n bytes, until lift is called. What the
// test itself writes counts too, such as its log of some kilobytes.
func Limit(t *testing.T, n uint64) (lift func()) {
	t.Helper()
	var was syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &was); err != nil {
		t.Fatal(err)
	}
	set := func(n uint64) {
		if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: n, Max: was.Max}); err != nil {
			t.Fatal(err)
		}
	}
	set(n)
	return sync.OnceFunc(func() { set(was.Cur) })
}

// Alone runs the test again in a process of its own, and reports that one's failure; it returns true there.
// Limits of a few kilobytes need it: "go test" keeps a list of the files that a process opens, which ends there, too.
func Alone(t *testing.T) bool {
	t.Helper()
	return rerun(t)
}

// rerun is Alone behind a command that prepares the process.
func rerun(t *testing.T, command ...string) bool {
	t.Helper()
	const name = "MOQMESH_TEST_ALONE"
	if os.Getenv(name) != "" {
		return true
	}
	command = append(command, os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=5m")
	alone := exec.CommandContext(t.Context(), command[0], command[1:]...)
	alone.Env = append(os.Environ(), name+"=1")
	if out, err := alone.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	return false
}
