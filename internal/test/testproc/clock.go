package testproc

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// shiftVariable holds the seconds that programs from BuildWithShiftedClock add to the time of day.
const shiftVariable = "MOQMESH_TEST_CLOCK_SHIFT"

// shiftCode is appended to the standard library's time.go.
const shiftCode = `
var testShift = func() int64 {
	text, _ := testEnv.Getenv("` + shiftVariable + `")
	seconds, _ := atoi(text)
	return int64(seconds)
}()
`

// BuildWithShiftedClock builds our programs so that ShiftClock can set their time of day, and returns their folder. Go
// does not ask the C library for the time, and time namespaces leave the time of day alone, so the build overlays
// package time. The first build takes minutes.
func BuildWithShiftedClock(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	original := filepath.Join(string(bytes.TrimSpace(Run(t, "go", exec.Command("go", "env", "GOROOT")))), "src", "time", "time.go")
	code, err := os.ReadFile(original)
	if err != nil {
		t.Fatal(err)
	}
	for old, edited := range map[string]string{
		"\npackage time\n": "\npackage time\n\nimport testEnv \"syscall\"\n",
		"func Now() Time {\n\tsec, nsec, mono := runtimeNow()\n": "func Now() Time {\n\tsec, nsec, mono := runtimeNow()\n\tsec += testShift\n",
	} {
		if !bytes.Contains(code, []byte(old)) {
			t.Fatalf("%s no longer has %q", original, old)
		}
		code = bytes.Replace(code, []byte(old), []byte(edited), 1)
	}
	overlay, _ := json.Marshal(map[string]any{"Replace": map[string]string{original: filepath.Join(dir, "time.go")}}) // strings always encode
	for name, content := range map[string][]byte{"time.go": append(code, shiftCode...), "overlay.json": overlay} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-pgo=off", "-trimpath", "-overlay", filepath.Join(dir, "overlay.json"), "-o", dir+"/",
		"./cmd/moqmesh-relay", "./cmd/moqmesh-meter", "./cmd/moqmesh-control")
	build.Dir = testtool.Root()
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build our programs: %v\n%s", err, out)
	}
	return dir
}

// ShiftClock returns the environment variable that sets the clock of such a program forward by whole seconds.
func ShiftClock(by time.Duration) string { return fmt.Sprintf("%s=%d", shiftVariable, by/time.Second) }
