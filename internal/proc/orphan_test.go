package proc

import (
	"os"
	"testing"
)

func TestExiting(t *testing.T) {
	for line, want := range map[string]bool{
		statLine("moqmesh", 1, 1, 9):                  false,
		"42 (moqmesh) Z 1 42 42 0 -1 4228108 900 0 3": true,
		"42 (a) b (c) R 1 42 42 0 -1 4195340 900 0 3": true,
		"42 (moqmesh) S 1":                            false,
		"":                                            false,
	} {
		if got := exiting(kernel(map[string]string{"proc/42/stat": line}), 42); got != want {
			t.Errorf("exiting(%q) = %t, want %t", line, got, want)
		}
	}
}

func TestOrphaned(t *testing.T) {
	if Orphaned(os.Getppid()) {
		t.Error("this process is orphaned, although its parent runs")
	}
	if !Orphaned(os.Getpid()) {
		t.Error("this process is not orphaned, although it has another parent than at its start")
	}
}
