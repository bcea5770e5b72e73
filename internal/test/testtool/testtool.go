// Package testtool decides whether a test can run on this machine and in this tier.
//
// Tests skip only through this package, whose messages test/suite sums up. With MOQMESH_STRICT=1, as in CI, a
// missing program fails its test, and so does any other way of skipping.
package testtool

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

// The parts of skip messages by which test/suite tells them apart.
const (
	MissingMark         = " is missing: "
	SlowMessage         = "too slow for -short"
	SlowWithRaceMessage = "too slow for -short with -race"
	LongOnlyMessage     = "only with the tag long"
	NotApplicableMark   = "not applicable: "
)

// Strict reports whether everything that tests need has to be there.
func Strict() bool { return os.Getenv("MOQMESH_STRICT") == "1" }

// Find returns the path of a program on the PATH. remedy says how to get it. The test is [Slow], because "make test" needs
// only Go and Node, and gives the same result on every machine.
func Find(t testing.TB, name, remedy string) string {
	t.Helper()
	Slow(t)
	DependOn(t, ".")
	return lookPath(t, name, remedy)
}

func lookPath(t testing.TB, name, remedy string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		Missing(t, name, remedy)
	}
	return path
}

// Node returns the path of Node.js, in a version that runs our modules and tools. A quick test names what Node reads in [DependOn].
func Node(t testing.TB) string {
	t.Helper()
	const remedy = "https://nodejs.org, version 26 or newer"
	node := lookPath(t, "node", remedy)
	os.Getenv("MOQMESH_NODE_VERSION") // the Makefile sets it, so that another Node invalidates cached results
	if !testing.Short() {
		DependOn(t, ".")
	}
	// Before 2.41, glibc can lose a signal to a condition variable that has several waiters (its bug 25847). Node then
	// hangs at exit, joining libuv's idle workers. Every process that the test starts inherits this setting.
	if err := os.Setenv("UV_THREADPOOL_SIZE", "1"); err != nil { //nolint:usetesting // parallel tests cannot call t.Setenv
		t.Fatal(err)
	}
	out, err := exec.Command(node, "--version").Output()
	if err != nil {
		t.Fatalf("node --version: %v", err)
	}
	var major int
	if _, err := fmt.Sscanf(string(out), "v%d.", &major); err != nil || major < 26 {
		Missing(t, "node", remedy)
	}
	return node
}

// Optional reports whether strict mode does without something: MOQMESH_OPTIONAL, a list with commas, names it.
func Optional(what string) bool {
	return what != "" && slices.Contains(strings.Split(os.Getenv("MOQMESH_OPTIONAL"), ","), what)
}

// Missing ends the test because of something that this machine lacks. In strict mode the test fails, unless that is [Optional].
func Missing(t testing.TB, what, remedy string) {
	t.Helper()
	if Strict() && !Optional(what) {
		t.Fatalf("%s%s%s", what, MissingMark, remedy)
	}
	t.Skipf("%s%s%s", what, MissingMark, remedy)
}

// NeedRoot ends the test unless it may make namespaces and mount file systems in them, which root in a container may not.
func NeedRoot(t testing.TB) {
	t.Helper()
	if exec.Command(Find(t, "unshare", "apt-get install util-linux"), "--mount", "--net", "true").Run() != nil {
		Missing(t, "the right to make namespaces", "run as root; a container needs CAP_SYS_ADMIN")
	}
}

// Slow keeps a test out of "make test" that takes over half a second, or depends on the machine's speed. The suites run it,
// also with the race detector unless it is a simulation.
func Slow(t testing.TB) {
	t.Helper()
	SlowUnless(t, Race && !simulated)
}

// SlowUnless keeps all cases of a table but the samples out of "make test" and the race detector's suites.
func SlowUnless(t testing.TB, sample bool) {
	t.Helper()
	if testing.Short() && !sample {
		t.Skipf("%s", SlowMessage)
	}
}

// Rounds returns how many rounds a generator runs in "make test" and with the race detector, in the other suites, and in "make long".
func Rounds[N int | uint64](short, full, long N) N {
	switch {
	case testing.Short():
		return short
	case Long:
		return long
	}
	return full
}

// SlowWithRace keeps a test out of the race detector's suites that computes for a long time under it. Other suites run
// it without the detector, "make long" with it.
func SlowWithRace(t testing.TB) {
	t.Helper()
	if Race && testing.Short() {
		t.Skipf("%s", SlowWithRaceMessage)
	}
}

// simulated is set in the packages that call [TuneForSimulation]. The race detector makes their tests ten times slower.
var simulated bool

// TuneForSimulation is for the TestMain of a package whose tests run in simulated time. They make much garbage on a
// small heap, and spend half of their CPU time waking other processors. So "make test" and the suites, which keep all
// processors busy with packages, give them one; the race detector and "make long" run them on all.
func TuneForSimulation() {
	simulated = true
	debug.SetGCPercent(400)
	if !Long && !Race {
		runtime.GOMAXPROCS(1)
	}
}

// LongOnly leaves a case to "make long", where a shorter tier has a similar one.
func LongOnly(t testing.TB) {
	t.Helper()
	if !Long {
		t.Skipf("%s", LongOnlyMessage)
	}
}

// ParallelUnlessLong is t.Parallel for a test that asserts on time in its long form, and then has to run alone.
func ParallelUnlessLong(t *testing.T) {
	if !Long {
		t.Parallel()
	}
}

// NotApplicable skips a case that has no meaning for the version, build or peer under test.
func NotApplicable(t testing.TB, why string) {
	t.Helper()
	t.Skipf("%s%s", NotApplicableMark, why)
}
