package replay

import (
	"strings"
	"testing"
	"time"
)

func TestPathsSplitAgain(t *testing.T) {
	run := NewRun(time.Unix(0, 0))
	for _, name := range []string{"", "cam.hang", "a/b c/%", "x.rewind"} {
		path := Path(name, run)
		if b, r, ok := Split(path); !ok || b != name || r != run || !Within(path) || Within(name) {
			t.Errorf("%q splits into %q, %q, %v", path, b, r, ok)
		}
	}
	for _, path := range []string{"", "r.hang", "cam/r.hang", "cam.rewind/r.hang", "cam/.rewind/r", "cam/.rewind/.hang", "cam/.rewind/a.b.hang", "cam/.rewind/r.hang/x"} {
		if _, _, ok := Split(path); ok {
			t.Errorf("%q is taken for a run", path)
		}
	}
}

func TestRunsSortByStart(t *testing.T) {
	start := time.Date(2026, 12, 31, 23, 59, 59, 0, time.FixedZone("", -3600))
	first, twin, next := NewRun(start), NewRun(start), NewRun(start.Add(time.Second).UTC())
	if !strings.HasPrefix(first, "20270101T005959Z-") || first == twin || first >= next || !ValidRun(first) {
		t.Errorf("runs %s, %s and, a second later, %s", first, twin, next)
	}
}
