package golden

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var release = flag.Bool("release", false, "add what exists today to the lists of what releases have promised")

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
// With -release they are added to the file; nothing is ever removed from it.
func Promised(t testing.TB, file string, now []string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil && !Release() {
		t.Fatal(err)
	}
	var promised []string
	for line := range strings.Lines(string(text)) {
		name := strings.TrimSpace(line)
		if promised = append(promised, name); !slices.Contains(now, name) {
			t.Errorf("%s: %q was promised and is gone", file, name)
		}
	}
	if Release() {
		promised = slices.Compact(slices.Sorted(slices.Values(append(promised, now...))))
		if err := os.WriteFile(file, []byte(strings.Join(promised, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if len(promised) == 0 {
		t.Errorf("%s is empty", file)
	}
}
