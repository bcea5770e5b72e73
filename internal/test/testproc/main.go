// Package testproc runs programs for tests: ours, which it builds once, and those of others. No process outlives its test.
package testproc

import (
	"os"
	"slices"
	"sync"
	"testing"
)

// loadSensitive are the variables of the relay's features that react to a busy machine: admission control refuses
// viewers, and link probes take a stall for a fault and move routes. Both are on by default.
var loadSensitive = []string{"MOQ_ADMISSION", "MOQ_CLUSTER_PROBES"}

// Main is the TestMain of a package whose tests start programs side by side. Relays run without admission control and
// link probes.
func Main(m *testing.M) {
	for _, name := range loadSensitive {
		if err := os.Setenv(name, "false"); err != nil {
			panic(err)
		}
	}
	MainWithDefaults(m)
}

// UseDefaults undoes the settings of [Main] for one test, which cannot be parallel.
func UseDefaults(t *testing.T) {
	t.Helper()
	for _, name := range loadSensitive {
		t.Setenv(name, "") // restores it after the test
		if err := os.Unsetenv(name); err != nil {
			t.Fatal(err)
		}
	}
}

// MainWithDefaults is the TestMain of a package that has the machine to itself. Programs run as they are shipped.
func MainWithDefaults(m *testing.M) {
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
