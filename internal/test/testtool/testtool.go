// Package testtool finds programs that tests need and this module does not contain.
//
// If one is missing, the test is skipped with a hint how to install it. With MOQMESH_STRICT=1, as in CI, it fails.
package testtool

import (
	"os"
	"os/exec"
	"testing"
)

// Find returns the path of a program on the PATH. remedy says how to get it.
func Find(t testing.TB, name, remedy string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		Missing(t, name, remedy)
	}
	return path
}

// Missing ends the test because of something that this machine lacks.
func Missing(t testing.TB, what, remedy string) {
	t.Helper()
	if os.Getenv("MOQMESH_STRICT") == "1" {
		t.Fatalf("%s is missing: %s", what, remedy)
	}
	t.Skipf("%s is missing: %s", what, remedy)
}
