package golden

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// errorLog collects the errors that a test would report.
type errorLog struct {
	testing.TB
	strings.Builder
}

func (l *errorLog) Errorf(format string, args ...any) { fmt.Fprintf(l, format+"\n", args...) }

func TestPromised(t *testing.T) {
	for _, tc := range []struct {
		name, file, now string
		release         bool
		errors, after   string
	}{
		{name: "a name is added", file: "a\nb\n", now: "c b a", after: "a\nb\n"},
		{name: "a name is removed", file: "a\nb\n", now: "a", errors: `names: "b" was promised and is gone`, after: "a\nb\n"},
		{name: "nothing is promised", now: "a", errors: "names is empty"},
		{name: "a release adds names", file: "b\n", now: "b a", release: true, after: "a\nb\n"},
		{name: "a release drops earlier names", file: "b\n", now: "a", release: true, after: "a\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			if err := os.WriteFile("names", []byte(tc.file), 0o600); err != nil {
				t.Fatal(err)
			}
			defer func(before bool) { *release = before }(*release)
			*release = tc.release
			log := &errorLog{TB: t}
			Promised(log, "names", strings.Fields(tc.now))
			if got := strings.TrimSpace(log.String()); got != tc.errors {
				t.Errorf("the errors are %q, want %q", got, tc.errors)
			}
			if got := Read(t, "names"); got != tc.after {
				t.Errorf("the file has %q, want %q", got, tc.after)
			}
		})
	}
}
