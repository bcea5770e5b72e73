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
	for _, tc := range []struct{ strict, optional, want string }{
		{"", "", "skipped"}, {"1", "", "failed"}, {"1", "no-such", "failed"}, {"1", "other,no-such-program", "skipped"},
	} {
		t.Setenv("MOQMESH_STRICT", tc.strict)
		t.Setenv("MOQMESH_OPTIONAL", tc.optional)
		e := &ender{TB: t}
		lookPath(e, "no-such-program", "nothing helps")
		if e.how != tc.want {
			t.Errorf("%+v: the test %s", tc, e.how)
		}
	}
}
