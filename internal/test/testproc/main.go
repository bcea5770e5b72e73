// Package testproc runs programs for tests: ours, which it builds once, and those of others. No process outlives its test.
package testproc

import (
	"cmp"
	"os"
	"slices"
	"sync"
	"testing"
)

// Probes is the variable of cluster.probes.
const Probes = "MOQ_CLUSTER_PROBES"

// Main is the TestMain of a package that starts programs.
func Main(m *testing.M) {
	// The tests keep the machine busy, so relays admit everybody, except in the tests of admission.
	if err := os.Setenv("MOQ_ADMISSION", "false"); err != nil {
		panic(err)
	}
	// For the same reason they do not probe links, unless the package asks for it: a stall would move routes.
	if err := os.Setenv(Probes, cmp.Or(os.Getenv(Probes), "false")); err != nil {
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

// AtExit calls f when all tests of the package have ended.
func AtExit(f func()) {
	exitHooks.Lock()
	defer exitHooks.Unlock()
	exitHooks.list = append(exitHooks.list, f)
}

// SharedDir makes a temporary folder that stays until all tests of the package have ended.
func SharedDir() (string, error) {
	dir, err := os.MkdirTemp("", "moqmesh-test-")
	if err == nil {
		AtExit(func() { os.RemoveAll(dir) })
	}
	return dir, err
}
