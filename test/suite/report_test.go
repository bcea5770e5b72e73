package main

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestReport feeds the report with what "go test" really prints.
func TestReport(t *testing.T) {
	testtool.Slow(t)
	dir, files := t.TempDir(), fstest.MapFS{"go.mod": {Data: []byte("module m\n")}}
	for name, body := range map[string]string{
		"good":    `t.Log("chatter")`,
		"missing": `defer t.Log("chatter"); t.Skip("ffmpeg is missing: install it")`,
		"needed":  `t.Skip("node is missing: install it")`,
		"hole":    `t.Skip("not today")`,
		"bad":     `t.Error("want 2")`,
		"crash":   `go func() { panic("boom") }(); select {}`,
		"broken":  `nonsense()`,
		"silent":  `os.Exit(1)`,
		"idle":    `t.Error("unseen") }; func TestMain(*testing.M) {`,
	} {
		files[name+"/a_test.go"] = &fstest.MapFile{Data: []byte("package a\nimport (\"os\"; \"testing\")\nfunc TestA(t *testing.T) { " + body + " }\nvar _ = os.Exit\n")}
	}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	goTest := func(args ...string) string {
		cmd := exec.CommandContext(t.Context(), "go", append([]string{"test", "-json", "-vet=off"}, args...)...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOWORK=off")
		out, err := cmd.Output()
		if _, failed := errors.AsType[*exec.ExitError](err); err != nil && !failed {
			t.Fatal(err)
		}
		return string(out)
	}
	events := map[string]string{}
	for _, name := range []string{"good", "missing", "needed", "hole", "bad", "crash", "broken", "silent", "idle"} {
		events[name] = goTest("-count=1", "./"+name)
	}
	goTest("./good") // fills the cache
	events["again"] = goTest("./good")
	t.Setenv("MOQMESH_OPTIONAL", "ffmpeg")
	for _, tc := range []struct {
		packages     string
		strict, good bool
		want         []string
	}{
		{"good missing", true, true, []string{"ok    m/good", "skipped   1  ffmpeg is missing: install it\n1 passed, 0 failed, 1 skipped\n"}},
		{"needed", false, true, []string{"skipped   1  node is missing"}},
		{"needed", true, false, []string{"FAILED m/needed TestA"}},
		{"hole", false, true, []string{"skipped   1  not today"}},
		{"hole", true, false, []string{"FAILED m/hole TestA"}},
		{"good bad", false, false, []string{"FAILED m/bad TestA\n    a_test.go:3: want 2\n1 passed, 1 failed, 0 skipped"}},
		{"crash", false, false, []string{"panic: boom", "FAILED m/crash TestA"}},
		{"good broken", false, false, []string{"undefined: nonsense", "FAILED m/broken\n"}},
		{"silent", false, false, []string{"FAILED m/silent TestA\n    it had not ended"}},
		{"good idle", false, false, []string{"TestMain has ended without running the tests", "FAILED m/idle\n"}},
		{"", false, false, []string{"0 passed"}},
		{"again", false, true, []string{"cached    1  packages\n1 passed, 0 failed"}},
	} {
		var in, out strings.Builder
		for name := range strings.FieldsSeq(tc.packages) {
			in.WriteString(events[name])
		}
		r := newReport(&out, false, tc.strict)
		if err := r.read(strings.NewReader(in.String())); err != nil {
			t.Fatal(err)
		}
		if good := r.summarize() == nil; good != tc.good || strings.Contains(out.String(), "chatter") {
			t.Errorf("%q, strict %v: good is %v, with the report\n%s", tc.packages, tc.strict, good, &out)
		}
		for _, want := range tc.want {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%q: no %q in\n%s", tc.packages, want, &out)
			}
		}
	}
}
