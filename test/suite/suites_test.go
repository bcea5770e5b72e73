package main

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func allGoFiles(t *testing.T) []goFile {
	t.Helper()
	files, err := readGoFiles(testtool.Root())
	if err != nil || len(files) < 1000 {
		t.Fatalf("%d Go files: %v", len(files), err)
	}
	return files
}

// strays returns the tests of a file that no suite runs whole. The long tier counts only for files that need its tag.
func strays(f goFile) []string {
	left := slices.Clone(f.tests)
	onlyLong := !f.builds("linux", slices.DeleteFunc(slices.Clone(allTags), func(tag string) bool { return tag == "long" }))
	for _, s := range suites {
		if !s.mode.short && (s.tier != long || onlyLong) {
			runs := s.testsIn(f, "linux")
			left = slices.DeleteFunc(left, func(test string) bool { return slices.Contains(runs, test) })
		}
	}
	return left
}

func TestEveryTestIsInATier(t *testing.T) {
	for _, f := range allGoFiles(t) {
		if left := strays(f); len(left) > 0 {
			t.Errorf("no suite runs %s of %s: check its build tags, or add its folder to test/suite/suites.go", strings.Join(left, ", "), f.path)
		}
	}
}

func TestStraysAreFound(t *testing.T) {
	for _, tc := range []struct {
		path, constraint string
		stray            bool
	}{
		{"new/a_test.go", "", false},
		{"new/a_test.go", "long", false},
		{"test/up/a_test.go", "e2e && linux", false},
		{"new/a_test.go", "e2e", true}, // only "make long" would run it
		{"test/up/a_test.go", "timing", true},
		{"test/up/a_test.go", "slow", true},
		{"new/a_windows_test.go", "", true},
	} {
		source := "package a\n\nfunc TestMain(m *testing.M) {}\nfunc TestA(t *testing.T) {}\nfunc FuzzA(f *testing.F) {}\nfunc Example() {}\n" +
			"func TestÜber(*testing.T) {}\nfunc Testify() {}\nfunc (a) TestB() {}\n"
		if tc.constraint != "" {
			source = "//go:build " + tc.constraint + "\n\n" + source
		}
		var want []string
		if tc.stray {
			want = list("TestA FuzzA Example TestÜber")
		}
		if got := strays(parseGoFile(tc.path, []byte(source))); !slices.Equal(got, want) {
			t.Errorf("%+v: the strays are %q, want %q", tc, got, want)
		}
	}
}

// TestModules of package web runs the tests in JavaScript, and looks only in one folder.
func TestEveryNodeTestIsRun(t *testing.T) {
	err := walkSources(os.DirFS(testtool.Root()), func(name string) error {
		if run, _ := path.Match("web/test/*.test.mjs", name); !run && strings.Contains(path.Base(name), ".test.") {
			t.Errorf("nothing runs %s: move it to web/test", name)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// A test that is renamed or moved must not leave its suite unnoticed.
func TestEveryPatternNamesATest(t *testing.T) {
	files := allGoFiles(t)
	for _, s := range suites {
		for _, pattern := range s.tests {
			runsOne := func(f goFile) bool {
				named := func(test string) bool { return names(pattern, f, test) }
				return slices.ContainsFunc(f.tests, named) && slices.ContainsFunc(s.testsIn(f, "linux"), named)
			}
			if !slices.ContainsFunc(files, runsOne) {
				t.Errorf("suite %s runs no test of %s", s.name, pattern)
			}
		}
	}
}

func TestAtMostTwelveCanaries(t *testing.T) {
	var canaries []string
	for _, f := range allGoFiles(t) {
		canaries = append(canaries, mustFind(t, "canaries").testsIn(f, "linux")...)
	}
	if len(canaries) > 12 {
		t.Errorf("the gate has %d canaries, want at most 12: %s", len(canaries), canaries)
	}
}

func TestEveryNeedCanBeInstalled(t *testing.T) {
	script := golden.Read(t, testtool.Root(".ci/install"))
	for _, s := range suites {
		for _, need := range s.needs {
			if !regexp.MustCompile(`(?m)^\t\t` + need + `\)`).MatchString(script) {
				t.Errorf("suite %s needs %s, which .ci/install does not know", s.name, need)
			}
		}
	}
}

func TestContributingListsTheSuites(t *testing.T) {
	table := "| suite | tests | run it after changing |\n|---|---|---|\n"
	for _, s := range suites {
		if s.tier == behind {
			table += fmt.Sprintf("| `%s` | %s | %s |\n", s.name, s.about, s.area)
		}
	}
	golden.Table(t, testtool.Root("CONTRIBUTING.md"), "suites", table)
}

func mustFind(t *testing.T, name string) suite {
	t.Helper()
	found, err := named([]string{name})
	if err != nil {
		t.Fatal(err)
	}
	return found[0]
}

func TestPlan(t *testing.T) {
	t.Setenv("GOWORK", "")
	file := func(path, tag, tests string) goFile {
		if tag != "" {
			tag = "//go:build " + tag + "\n\n"
		}
		return goFile{path, []byte(tag + "package a\n"), list(tests)}
	}
	files := []goFile{
		file("cmd/a/main.go", "", ""),
		file("token/a_test.go", "", "TestSign"),
		file("relay/a_test.go", "", "TestServe"),
		file("relay/auth/a_test.go", "", "TestGrant"),
		file("relaytools/a_test.go", "", "TestTool"),
		file(additions+"/internal/fastpath/a_test.go", "", "TestFast"),
		file("test/up/a_test.go", "e2e", "TestUpSurvivesKills TestBackup TestMove"),
		file("test/up/b_test.go", "e2e && long", "TestHours"),
		file("test/smoke/a_test.go", "e2e", "TestSmoke"),
	}
	for _, tc := range []struct {
		suite, packages, run string
		want                 []string
	}{
		{"quick", "", "", []string{"./relay github.com/quic-go/quic-go/internal/fastpath ./cmd/a ./relay/auth ./relaytools ./token"}},
		{"quick", "./relay/... token/", "", []string{"./relay ./relay/auth ./token"}},
		{"quick", module + "relay", "", []string{"./relay"}},
		{"quick", "github.com/quic-go/quic-go/internal/...", "", []string{"github.com/quic-go/quic-go/internal/fastpath"}},
		{"quick", "./...", "Sign/Serve", []string{"./token"}},
		{"quick", "", "Sign/a/b|Grant", []string{"./relay/auth ./token"}},
		{"quick", "", `Test[T/]|(Sign|Serve)\/?/Grant`, []string{"./relay ./relaytools ./token"}},
		{"quick", "./test/up", "", nil},
		{"canaries", "", "", []string{"./test/smoke", "./test/up without TestBackup TestMove"}},
		{"up", "", "", []string{"./test/up without TestUpSurvivesKills"}},
		{"up", "", "Kills", nil},
		{"long-forms", "./test/up", "Hours", []string{"./test/up"}},
	} {
		selected, err := newSelection(files, list(tc.packages), tc.run)
		if err != nil {
			t.Fatal(err)
		}
		calls, err := mustFind(t, tc.suite).plan(files, selected)
		var got []string
		for _, c := range calls {
			got = append(got, strings.TrimSuffix(strings.Join(c.packages, " ")+" without "+strings.Join(c.skip, " "), " without "))
		}
		if diff := cmp.Diff(tc.want, got); diff != "" || err != nil {
			t.Errorf("%s with PKG=%q RUN=%q (-want +got): %v\n%s", tc.suite, tc.packages, tc.run, err, diff)
		}
	}
}

func TestRunsThatProveNothingFail(t *testing.T) {
	testtool.Slow(t)
	t.Chdir(testtool.Root())
	for run, want := range map[string]string{"TestDependOn": "every test was skipped", "TestGenerated/typo": "RUN names subtests, but none ran"} {
		if err := runAll(list("quick"), options{packages: list("./internal/test/testtool"), run: run}); fmt.Sprint(err) != want {
			t.Errorf("with RUN=%s the error is %v, want %q", run, err, want)
		}
	}
}

func TestBadRequestsAreRefused(t *testing.T) {
	for want, err := range map[string]error{
		`no suite "e2e"`:       runAll(list("up e2e"), options{}),
		"no package ./tokn":    runAll(list("quick"), options{packages: list("./token ./tokn")}),
		"PKG=token here":       runAll(list("up"), options{packages: list("./test/up ./token")}),
		"some in canaries":     runAll(list("suites"), options{packages: list("./test/smoke")}),
		"matches RUN=TestTypo": runAll(list("quick"), options{packages: list("./token"), run: "TestPattern|TestTypo"}),
		"RUN: ":                runAll(list("up"), options{run: "("}),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want one with %q", err, want)
		}
	}
}
