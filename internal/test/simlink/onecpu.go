package simlink

import (
	"runtime"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// OneCPU runs a test on one CPU at a time if the race detector is on, which would crash otherwise:
// in Go 1.26 each goroutine of a bubble that finds its timer due runs it itself, and all of them as
// the same thread of the detector ("ThreadSanitizer: CHECK failed",
// https://github.com/golang/go/issues/78156). QUIC has many such timers. [New] calls OneCPU; tests
// of sessions over other connections have to call it themselves. No other test may run at the same
// time.
func OneCPU(t testing.TB) {
	if !testtool.Race {
		return
	}
	before := runtime.GOMAXPROCS(1)
	t.Cleanup(func() { runtime.GOMAXPROCS(before) })
}
