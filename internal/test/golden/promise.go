package golden

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var release = flag.Bool("release", false, "record what exists today as promised by the last release")

// Release reports whether today's names are recorded as promised.
func Release() bool { return *release }

// AddedFields ignores fields that were added to responses since a release.
var AddedFields = cmp.FilterPath(func(p cmp.Path) bool {
	field, ok := p.Last().(cmp.MapIndex)
	if !ok {
		return false
	}
	had, _ := field.Values()
	return !had.IsValid()
}, cmp.Ignore())

// Promised fails the test for each line of a file that is not among the names that exist now. New names pass.
// With -release, the file is replaced by those names.
func Promised(t testing.TB, file string, now []string) {
	t.Helper()
	if Release() {
		sorted := slices.Compact(slices.Sorted(slices.Values(now)))
		if err := os.WriteFile(file, []byte(strings.Join(sorted, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if strings.TrimSpace(string(text)) == "" {
		t.Errorf("%s is empty", file)
	}
	for line := range strings.Lines(string(text)) {
		if name := strings.TrimSpace(line); !slices.Contains(now, name) {
			t.Errorf("%s: %q was promised and is gone", file, name)
		}
	}
}
