// Package testtool decides whether a test can run on this machine and in this tier.
//
// Tests skip only through [Missing], [Slow] and [NotApplicable], whose messages test/report sums up. With
// MOQMESH_STRICT=1, as in CI, a missing program fails its test, and so does any other way of skipping.
package testtool

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// The parts of skip messages by which test/report tells them apart.
const (
	MissingMark       = " is missing: "
	SlowMessage       = "too slow for -short"
	NotApplicableMark = "not applicable: "
)

// Strict reports whether everything that tests need has to be there.
func Strict() bool { return os.Getenv("MOQMESH_STRICT") == "1" }

// Find returns the path of a program on the PATH. remedy says how to get it.
func Find(t testing.TB, name, remedy string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		Missing(t, name, remedy)
	}
	DependOnTree(t)
	return path
}

// Missing ends the test because of something that this machine lacks. In strict mode the test fails, unless
// MOQMESH_OPTIONAL, a list with commas, names what is missing.
func Missing(t testing.TB, what, remedy string) {
	t.Helper()
	if Strict() && !slices.Contains(strings.Split(os.Getenv("MOQMESH_OPTIONAL"), ","), what) {
		t.Fatalf("%s%s%s", what, MissingMark, remedy)
	}
	t.Skipf("%s%s%s", what, MissingMark, remedy)
}

// Slow keeps a test that waits or computes for seconds out of "make test". "make full" runs it.
func Slow(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skipf("%s", SlowMessage)
	}
}

// NotApplicable skips a case that has no meaning for the version, build or peer under test.
func NotApplicable(t testing.TB, why string) {
	t.Helper()
	t.Skipf("%s%s", NotApplicableMark, why)
}
