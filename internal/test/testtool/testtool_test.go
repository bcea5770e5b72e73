package testtool

import (
	"path/filepath"
	"testing"
)

func TestFind(t *testing.T) {
	if path := Find(t, "go", "https://go.dev"); !filepath.IsAbs(path) {
		t.Errorf("Find(go) = %q", path)
	}
}

// ender notes how a test would end.
type ender struct {
	testing.TB
	how string
}

func (e *ender) Helper()               {}
func (e *ender) Fatalf(string, ...any) { e.how = "failed" }
func (e *ender) Skipf(string, ...any) {
	if e.how == "" {
		e.how = "skipped"
	}
}

func TestMissingFailsWhereStrict(t *testing.T) {
	for strict, want := range map[string]string{"": "skipped", "1": "failed"} {
		t.Setenv("MOQMESH_STRICT", strict)
		e := &ender{TB: t}
		Find(e, "no-such-program", "nothing helps")
		if e.how != want {
			t.Errorf("MOQMESH_STRICT=%q: the test %s, want %s", strict, e.how, want)
		}
	}
}
