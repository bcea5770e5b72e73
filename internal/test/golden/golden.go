// Package golden reads the test data of tests, and compares files with what the code generates. Tests that import it
// have the flag -rewrite, which updates the files instead.
package golden

import (
	"compress/gzip"
	"encoding/json"
	"flag"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var rewrite = flag.Bool("rewrite", false, "write what is made from the code instead of comparing it")

// Rewrite reports whether files are updated instead of compared.
func Rewrite() bool { return *rewrite }

// File compares a whole file.
func File(t *testing.T, name, want string) {
	t.Helper()
	if *rewrite {
		if err := os.WriteFile(name, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if diff := cmp.Diff(strings.Split(want, "\n"), strings.Split(Read(t, name), "\n")); diff != "" {
		t.Errorf("%s is not what the code says; see the difference and run go test -rewrite (-code +file):\n%s", name, diff)
	}
}

// Table compares the part of a document between the lines <!-- mark --> and <!-- /mark -->.
func Table(t *testing.T, name, mark, table string) {
	t.Helper()
	begin, end := "<!-- "+mark+" -->\n", "<!-- /"+mark+" -->\n"
	before, rest, ok := strings.Cut(Read(t, name), begin)
	_, after, ok2 := strings.Cut(rest, end)
	if !ok || !ok2 {
		t.Fatalf("%s lacks the marks %q and %q", name, begin, end)
	}
	File(t, name, before+begin+table+end+after)
}

// Read returns a whole file.
func Read(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// JSON reads a file that others have written, such as vectors and recordings.
func JSON[T any](t testing.TB, name string) (v T) {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(b, &v); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return v
}

// Gunzip returns what a compressed file holds.
func Gunzip(t testing.TB, name string) []byte {
	t.Helper()
	f, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unpacked, err := gzip.NewReader(f)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	b, err := io.ReadAll(unpacked)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return b
}
