// Package testproc runs programs for tests: ours, which it builds once, and those of others. No process outlives its test.
package testproc

import (
	"os"
	"slices"
	"sync"
	"testing"
)

// Main is the TestMain of a package whose tests start programs. It calls the functions of [AtExit].
func Main(m *testing.M) {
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
