package main

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func readExample(t *testing.T) declarations {
	t.Helper()
	packages, err := readPackages(fstest.MapFS{
		"a/one_test.go": {Data: []byte(`package a
			func TestMain(m *testing.M)      { testing.Short() }
			func TestWhole(t *testing.T)     { helper(t) }
			func TestSkipped(t *testing.T)   { testtool.Slow(t) }
			func TestByHelper(t *testing.T)  { eachDraft(t) }
			func TestByMethod(t *testing.T)  { newWorld().run() }
			func FuzzByVariable(f *testing.F) { _ = rounds() }`)},
		"a/two_test.go": {Data: []byte(`package a_test
			var rounds = func() int { return testtool.Rounds(1, 2, 3) }
			func helper(t *testing.T)    { helper(t) }
			func eachDraft(t *testing.T) { sample(t) }
			func sample(t *testing.T)    { testtool.SlowUnless(t, true) }
			func (world) run()           { _ = testing.Short() }`)},
		"b/one_test.go": {Data: []byte(`package b
			func helper(t *testing.T) { testtool.Slow(t) }`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	return packages["a"]
}

func TestShortened(t *testing.T) {
	got := slices.Sorted(slices.Values(readExample(t).shortened()))
	if want := []string{"FuzzByVariable", "TestByHelper", "TestByMethod", "TestSkipped"}; !slices.Equal(got, want) {
		t.Errorf("picked %v, want %v", got, want)
	}
}

func TestSharesHaveEachTestOnce(t *testing.T) {
	d := readExample(t)
	got := slices.Sorted(slices.Values(slices.Concat(d.share(0, 3), d.share(1, 3), d.share(2, 3))))
	if want := []string{"FuzzByVariable", "TestByHelper", "TestByMethod", "TestSkipped", "TestWhole"}; !slices.Equal(got, want) {
		t.Errorf("the shares have %v, want %v", got, want)
	}
}

func TestBadArguments(t *testing.T) {
	for _, line := range []string{"", "all", "share", "share 3/3", "share 0/0", "share -1/3"} {
		if _, err := parseRule(strings.Fields(line)); err == nil {
			t.Errorf("%q is accepted", line)
		}
	}
}

// The command reads only test files, so "make full" would miss a test that a helper in another file shortens.
func TestOnlyTestFilesShorten(t *testing.T) {
	shortens := regexp.MustCompile(`\b(testing|testtool)\.(` + strings.Join(shorteners, "|") + `)\b`)
	err := fs.WalkDir(os.DirFS(testtool.Root()), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case name == "internal/test/testtool", entry.IsDir() && name != "." && strings.HasPrefix(entry.Name(), "."):
			return fs.SkipDir
		case strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go"):
			if call := shortens.FindString(golden.Read(t, testtool.Root(name))); call != "" {
				t.Errorf("%s uses %s; move that to the test file that calls it", name, call)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
